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
        enum CodingKeys: String, CodingKey { case format = "backing-filename-format" }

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
        guard isQCOW2, let base = DiskImages.backing(of: path) else { return nil }
        return ImageLayer(path: base, isQCOW2: formats[base] ?? info(naming: base)?.format == "qcow2")
    }

    /// This image and those below it, as far as this host can read them.
    package func chain(formats: [String: String] = [:]) -> [ImageLayer] {
        Array(sequence(first: self) { $0.below(formats: formats) }.prefix(200))
    }

    /// Opens only this image, so the backing image may be missing or an inactive volume.
    private func info(naming base: String) -> Info? {
        guard let file = try? Descriptor.open(path, .read) else { return nil }
        let bytes = try? file.read(4096, at: 0, path: path)
        let header = [base.hashValue, bytes.hashValue]
        if let known = ImageLayer.cache.withLock({ $0[path] }), known.header == header { return known.info }
        let arguments = ["info", "-U", "-f", "qcow2", "--output=json", "/dev/fd/3"]
        guard
            let run = try? ProgramRun(
                ImageLayer.program,
                arguments,
                descriptors: [file.number],
                deadline: BootClock().now() + ImageLayer.timeout
            ),
            let info = try? JSONDecoder().decode(Info.self, from: Data(run.output.drop { $0 != "{" }.utf8))
        else { return nil }
        _ = consume file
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

    private struct Failure: Error, CustomStringConvertible { let description: String }

    /// The open images of a chain, so that `qemu-img` opens no path and believes no header's name.
    private final class Source {
        private let file: Descriptor
        private let below: Source?
        private let isQCOW2: Bool

        init(_ chain: ArraySlice<ImageLayer>) throws {
            let (image, rest) = (chain[chain.startIndex], chain.dropFirst())
            let file = try Descriptor.open(image.path, .read)
            if image.isQCOW2 { try image.requirePlain(file, above: rest.first) }
            below = try rest.isEmpty ? nil : Source(rest)
            if let below, let base = rest.first {
                try image.requireOwn(base, try below.file.status(), try file.status())
            }
            self.file = file
            isQCOW2 = image.isQCOW2
        }

        var descriptors: [Int32] { [file.number] + (below?.descriptors ?? []) }

        /// QEMU's options for this image, whose descriptor the program has as `number`.
        func options(number: Int = 3) -> String {
            let file = #""file":{"filename":"/dev/fd/\#(number)"}"#
            guard isQCOW2 else { return #"{"driver":"raw",\#(file)}"# }
            return #"{"driver":"qcow2",\#(file),"backing":\#(below?.options(number: number + 1) ?? "null")}"#
        }
    }

    /// Throws unless this qcow2 image and `base` hold all its data, in the format that its header states.
    private func requirePlain(_ file: borrowing Descriptor, above base: ImageLayer?) throws {
        let header = try file.read(80, at: 0, path: path)
        // From version 3 on, bit 2 of byte 79 stands for an external data file.
        var isPlain = header.count == 80 && (header[7] < 3 || header[79] & 4 == 0)
        if let base {
            isPlain = isPlain && info(naming: base.path)?.format == (base.isQCOW2 ? "qcow2" : "raw")
        } else {
            isPlain = isPlain && header[8..<16].allSatisfy { $0 == 0 }
        }
        guard !isPlain else { return }
        throw Failure(
            description: "\(path) has a data file, or a base that it does not name as a raw or qcow2 file;"
                + " start the VM, and move the disk while it runs"
        )
    }

    /// Throws unless whoever wrote this image's header can read `base` anyway; the copy holds its data.
    private func requireOwn(_ base: ImageLayer, _ status: FileStatus, _ own: FileStatus) throws {
        func directory(_ image: ImageLayer) -> ArraySlice<Substring> {
            Directory.resolved(image.path).split(separator: "/").dropLast()
        }
        let isReadable = status.permissions & 0o004 != 0 || directory(base) == directory(self)
        guard status.filesystem != own.filesystem || status.kind != own.kind || !isReadable else { return }
        throw Failure(
            description:
                "\(path) names \(base.path) as its base, which is on another file system, or private and"
                + " in another directory; check that, start the VM, and move the disk while it runs"
        )
    }

    private func format(toRaw: Bool) -> [String] { ["-O", isQCOW2 && !toRaw ? "qcow2" : "raw"] }

    private func check(_ run: ProgramRun) throws {
        guard run.ending != .exited(status: 0) else { return }
        let line = run.output.split(whereSeparator: \.isNewline).first { $0.contains("qemu-img") }
        throw Failure(description: "\(path): \(line ?? "qemu-img has failed")")
    }

    /// The room that a copy needs in bytes, or with `isWhole` the size that the guest sees.
    package func bytesOfCopy(isWhole: Bool = false) throws -> Int {
        let source = try Source(chain()[...])
        defer { withExtendedLifetime(source) {} }
        let run = try ProgramRun(
            ImageLayer.program,
            ["measure", "-U", "--output=json"] + format(toRaw: isWhole) + ["json:" + source.options()],
            descriptors: source.descriptors,
            deadline: BootClock().now() + .seconds(600)
        )
        try check(run)
        return try JSONDecoder().decode(Measure.self, from: Data(run.output.drop { $0 != "{" }.utf8)).required
    }

    /// Overwrites the device `target`, or replaces the file; fails while a guest writes the image.
    ///
    /// A device gets raw data, so a second copy never spoils the first. `goesOn` takes the percentage.
    package func copy(to target: String, isDevice: Bool = false, bandwidthMiB: Int?, goesOn: (Int) -> Bool)
        throws
    {
        let source = try Source(chain()[...])
        defer { withExtendedLifetime(source) {} }
        let file = try isDevice ? Descriptor.open(target, .write) : Descriptor.replace(target)
        let names = ["json:" + source.options(), "/dev/fd/\(3 + source.descriptors.count)"]
        // Write through, or cached writes could delay the writes to a statefile on the same server.
        let options =
            ["-p", "-t", "writethrough"] + (bandwidthMiB.map { ["-r", "\($0)M"] } ?? [])
            + format(toRaw: isDevice) + (isDevice ? ["-n"] : [])
        var percent = 0
        let run = try ProgramRun(
            // Kill the copy when the manager dies, or it would keep the disk locked.
            "/usr/bin/setpriv",
            ["--pdeathsig=KILL", ImageLayer.program, "convert"] + options + names,
            descriptors: source.descriptors + [file.number],
            deadline: .distantFuture,
            isWanted: { goesOn(percent) },
            // qemu-img prints lines like "(12.00/100%)".
            tail: {
                percent =
                    $0.split(separator: "(").last.flatMap { Int($0.prefix(while: \.isNumber)) } ?? percent
            }
        )
        try check(run)
        try file.sync(path: target)
    }
}
