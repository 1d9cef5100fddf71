import FoundationEssentials

@_silgen_name("LLVMFuzzerRunDriver")
private func runDriver(
    _ count: UnsafeMutablePointer<Int32>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32
) -> Int32

/// The program that scripts/fuzz.sh builds; its last argument is a corpus directory with the name of a
/// target.
///
/// Without arguments it lists the targets.
@main
enum Fuzzer {
    private static let directory = URL(filePath: CommandLine.arguments.last ?? "")
    private static let target = FuzzTarget.all.first { $0.description == directory.lastPathComponent }

    static func main() throws {
        guard let target else { return FuzzTarget.all.forEach { print($0) } }
        for (index, seed) in try target.seeds().enumerated() {
            try Data(seed).write(to: directory.appending(path: "seed-\(index)"))
        }
        var count = CommandLine.argc
        var arguments = unsafe CommandLine.unsafeArgv
        _ = unsafe runDriver(&count, &arguments) { start, count in
            _ = unsafe Fuzzer.target?.run(Array(UnsafeBufferPointer(start: start, count: count)))
            return 0
        }
    }
}
