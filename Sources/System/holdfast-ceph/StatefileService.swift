import CephAccess
import Glibc
import LinuxPlatform

/// Answers the `ObjectRequest`s of one statefile device, one after the other, until its parent is gone.
struct StatefileService {
    private let login: CephLogin
    private let pool: String
    private let namespace: String
    private let name: String
    /// Empty for a tool.
    private let writer: String
    private var connected: (objects: StatefileObjects, succession: Succession)?
    /// The size of the statefile, if this client has created it.
    private var madeBytes = 0

    private static let data: Int32 = 3

    /// Reads the arguments that `RADOSClient` gives.
    init?(_ words: [String]) {
        guard words.count == 7, words[0] == ObjectRequest.service else { return nil }
        login = CephLogin(user: words[1], configuration: words[2])
        (pool, namespace, name, writer) = (words[3], words[4], words[5], words[6])
    }

    mutating func run() -> Never {
        // Ignore the signals that all processes get at a shutdown; the daemon still needs the statefile then.
        for number in [SIGTERM, SIGHUP, SIGINT] { signal(number, SIG_IGN) }
        if writer.hasPrefix("rounds") {
            // Busy guests and a lack of memory should not delay rounds. 4 is MCL_ONFAULT.
            _ = nice(-20)
            _ = mlockall(MCL_CURRENT | MCL_FUTURE | 4)
        }
        _ = try? PlatformThread.start(name: "hf-parent") {
            // Without events, poll(2) reports only the hang-up. It reads and writes one structure.
            var parent = pollfd(fd: 0, events: 0, revents: 0)
            while unsafe poll(&parent, 1, -1) < 1 {}
            _exit(0)
        }
        // Both packets hold only integers, and each call is given the size of its variable.
        var request = ObjectRequest(.open)
        let size = MemoryLayout<ObjectRequest>.size
        while unsafe recv(0, &request, size, 0) == size {
            var answer = ObjectAnswer()
            do throws(CephError) { answer.value = try carryOut(request) } catch {
                (answer.errorKind, answer.errorCode) = (error.kind.rawValue, error.code)
                answer.value = put(Array(error.description.utf8))
            }
            _ = unsafe send(0, &answer, MemoryLayout<ObjectAnswer>.size, 0)
        }
        _exit(0)
    }

    private func put(_ bytes: [UInt8]) -> Int {
        // The array is read up to its own count.
        guard unsafe pwrite(Self.data, bytes, bytes.count, 0) == bytes.count else { _exit(74) }
        return bytes.count
    }

    private func readData(_ count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        // The array is filled up to its own count.
        guard unsafe pread(Self.data, &bytes, count, 0) == count else { _exit(74) }
        return bytes
    }

    private mutating func connect() throws(CephError) -> (StatefileObjects, Succession) {
        if let connected { return connected }
        let objects = try StatefileObjects(
            CephConnection(login),
            pool: pool,
            namespace: namespace,
            name: name
        )
        let succession = Succession(objects, writer: writer)
        connected = (objects, succession)
        return (objects, succession)
    }

    private mutating func carryOut(_ request: ObjectRequest) throws(CephError) -> Int {
        let (objects, succession) = try connect()
        switch request.verb {
        case .open: return try objects.size()
        case .create: return try create(objects, size: request.byteCount)
        case .takeBack: objects.remove(size: madeBytes)
        case .read: return put(try objects.read(request.byteCount, at: request.offsetBytes))
        case .write: try objects.write(readData(request.byteCount), at: request.offsetBytes)
        case .prove:
            try objects.set(key: "probe", isPresent: false)
            try objects.ceph.proveBlocklisting(pool: pool)
        case .register: try succession.register()
        case .takeOver: return try succession.advance()
        case nil: throw CephError(.failed, "holdfast-ceph is too old; upgrade its package")
        }
        return 0
    }

    private mutating func create(_ objects: StatefileObjects, size wanted: Int) throws(CephError) -> Int {
        try objects.ceph.proveBlocklisting(pool: pool)
        if try objects.createFirst(size: wanted) { madeBytes = wanted }
        do throws(CephError) {
            let size = try objects.size()
            try objects.extend(to: size)
            return size
        } catch {
            objects.remove(size: madeBytes)
            throw error
        }
    }
}
