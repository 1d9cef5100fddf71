/// The version of all programs.
public enum HoldfastVersion {
    /// As `--version` and `status` show it.
    public static let text = "4.0.0"
}
