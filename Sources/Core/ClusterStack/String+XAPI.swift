extension String {
    /// This advice for a pool under XAPI, where `xe` switches HA on and off.
    package var underXAPI: String { replacing("holdfast pool ha-", with: "xe pool-ha-") }
}
