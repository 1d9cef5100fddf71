import FoundationEssentials
import LinuxPlatform
import PoolModel
import Synchronization

/// One image of a disk, in the format that the definition or the image above it states.
///
/// No format is ever guessed, because a guest can write any header into a raw image. Every call may block.
package struct ImageLayer: Hashable, Sendable {
    package let path: String
    package let isQCOW2: Bool

    package init(path: String, isQCOW2: Bool) {
        self.path = path
        self.isQCOW2 = isQCOW2
    }

    private struct Info: Decodable {
        enum CodingKeys: String, CodingKey {
            case backing = "full-backing-filename"
            case format = "backing-filename-format"
        }

        let backing: String?
        let format: String?
    }

    private static let program = "/usr/bin/qemu-img"
    private static let timeout = TimeSpan.seconds(10)
    private static let cacheLimit = 10_000
    /// By path: what `qemu-img` has said, and a hash of the header at that time.
    private static let cache = Mutex<[String: (header: [Int], info: Info)]>([:])

    /// The image that this one builds on; `formats` are those that the definition states, by path.
    package func below(formats: [String: String] = [:]) -> ImageLayer? {
        // Most images name no base, and need no run of a program.
        guard isQCOW2, let named = DiskImages.backing(of: path) else { return nil }
        let info = info(naming: named)
        let base = info?.backing ?? named
        return ImageLayer(path: base, isQCOW2: formats[base] ?? info?.format == "qcow2")
    }

    /// This image and those below it, as far as this host can read them.
    package func chain(formats: [String: String] = [:]) -> [ImageLayer] {
        Array(sequence(first: self) { $0.below(formats: formats) }.prefix(200))
    }

    /// Opens only this image, so the backing image may be missing or an inactive volume.
    private func info(naming base: String) -> Info? {
        let bytes = try? Descriptor.open(path, .read).read(4096, at: 0, path: path)
        let header = [base.hashValue, bytes.hashValue]
        if let known = ImageLayer.cache.withLock({ $0[path] }), known.header == header { return known.info }
        let arguments = ["info", "-U", "-f", "qcow2", "--output=json", "--", path]
        guard
            let run = try? ProgramRun(
                ImageLayer.program,
                arguments,
                deadline: BootClock().now() + ImageLayer.timeout
            ),
            let info = try? JSONDecoder().decode(Info.self, from: Data(run.output.drop { $0 != "{" }.utf8))
        else { return nil }
        ImageLayer.cache.withLock { cache in
            if cache.count >= ImageLayer.cacheLimit { cache = [:] }
            cache[path] = (header, info)
        }
        return info
    }
}

/// Copies with `qemu-img`, which have the data of all backing images too.
extension ImageLayer {
    private struct Measure: Decodable { let required: Int }

    private struct Failure: Error, CustomStringConvertible {
        let run: ProgramRun

        var description: String {
            run.output.split(whereSeparator: \.isNewline).first { $0.contains("qemu-img") }.map(String.init)
                ?? "qemu-img has failed"
        }
    }

    private func formats(toRaw: Bool) -> [String] {
        ["-f", isQCOW2 ? "qcow2" : "raw", "-O", isQCOW2 && !toRaw ? "qcow2" : "raw"]
    }

    /// The room that a copy needs in bytes, or with `isWhole` the size that the guest sees.
    package func bytesOfCopy(isWhole: Bool = false) throws -> Int {
        let run = try ProgramRun(
            ImageLayer.program,
            ["measure", "-U", "--output=json"] + formats(toRaw: isWhole) + ["--", path],
            deadline: BootClock().now() + .seconds(600)
        )
        guard run.ending == .exited(status: 0) else { throw Failure(run: run) }
        return try JSONDecoder().decode(Measure.self, from: Data(run.output.drop { $0 != "{" }.utf8)).required
    }

    /// Overwrites `target`, and fails while a guest writes the image.
    ///
    /// A device gets raw data, so a second copy never spoils the first. `goesOn` takes the percentage.
    package func copy(to target: String, isDevice: Bool = false, bandwidthMiB: Int?, goesOn: (Int) -> Bool)
        throws
    {
        if !isDevice { _ = try Descriptor.open(target, [.write, .create]) }
        // Write through, or cached writes could delay the writes to a statefile on the same server.
        let options =
            ["-p", "-t", "writethrough"] + (bandwidthMiB.map { ["-r", "\($0)M"] } ?? [])
            + formats(toRaw: isDevice) + (isDevice ? ["-n"] : [])
        var percent = 0
        let run = try ProgramRun(
            // Kill the copy when the manager dies, or it would keep the disk locked.
            "/usr/bin/setpriv",
            ["--pdeathsig=KILL", ImageLayer.program, "convert"] + options + ["--", path, target],
            deadline: .distantFuture,
            isWanted: { goesOn(percent) },
            // qemu-img prints lines like "(12.00/100%)".
            tail: {
                percent =
                    $0.split(separator: "(").last.flatMap { Int($0.prefix(while: \.isNumber)) } ?? percent
            }
        )
        guard run.ending == .exited(status: 0) else { throw Failure(run: run) }
    }
}
