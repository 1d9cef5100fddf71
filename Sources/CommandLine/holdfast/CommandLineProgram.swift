import Commands

/// The commands are a library, because `holdfast-reference` reads them too.
@main
enum CommandLineProgram {
    static func main() { Holdfast.main() }
}
