import CCeph
import CephAccess
import Glibc
import LinuxPlatform
import PoolModel

extension RBDInspection: ServedRequest {
    func answer(over ceph: CephConnection) throws(CephError) -> Answer {
        let found = ParallelCalls.map(images, within: .seconds(RBDInspection.timeoutSeconds)) { image in
            Finding(of: image, over: ceph)
        }
        var answer = Answer(findings: found.map { $0 ?? Finding(error: .timeout) })
        let (watchers, own) = (Set(answer.findings.flatMap(\.watchers)), try OwnPorts.read())
        (answer.address, answer.local) = (try ceph.address(), watchers.filter(own.has))
        // A failure to blocklist only delays the guest's first write, so it does not prevent the start.
        if !ended.isEmpty {
            let written = zip(images, answer.findings).filter { $0.0.isWritten && $0.1.error == nil }
            _ = ParallelCalls.map(written, within: .seconds(5)) { image, finding in
                (try? ceph.release(image, from: ended, watchers: finding.watchers)) != nil
            }
        }
        // Read the blocklist only if a living client has lost its watch, as a blocklisted client does.
        if !watchers.isSuperset(of: living) {
            let entries = ceph.blocklistEntries()
            answer.blocklisted = Set(living).filter { client in
                entries.contains(client) || entries.contains(String(client.prefix { $0 != "/" }) + "/0")
            }
        }
        guard checksCapabilities else { return answer }
        let written = images.indices.filter { images[$0].isWritten && answer.findings[$0].error == nil }
        let groups = Array(Dictionary(grouping: written) { [images[$0].pool, images[$0].namespace] }.values)
        let lacks = ParallelCalls.map(groups.map { images[$0[0]] }, within: .seconds(2)) {
            ceph.lack(toWrite: $0)
        }
        for (group, lack) in zip(groups, lacks) {
            for index in group { answer.findings[index].lack = lack ?? nil }
        }
        return answer
    }
}

extension RBDEviction: ServedRequest {
    func answer(over ceph: CephConnection) throws(CephError) -> Int {
        try ceph.evict(clients, within: .seconds(10))
        return clients.count
    }
}

extension RBDInspection.Finding {
    fileprivate init(of image: RBDImage, over ceph: CephConnection) {
        self.init()
        do throws(CephError) { watchers = try ceph.readAndListWatchers(of: image) } catch {
            self.error = error
        }
    }
}

// Safety: no context and no image is closed before the process ends. Each array has the stated length.
extension CephConnection {
    /// Blocklists `clients` for an hour, as librbd does; sent together, the entries share one OSD map.
    fileprivate func evict(_ clients: [String], within limit: TimeSpan) throws(CephError) {
        let results = ParallelCalls.map(clients, within: limit) { client in
            Result { () throws(CephError) in try self.blocklist(client, seconds: 3600) }
        }
        for result in results { try (result ?? .failure(.timeout)).get() }
    }

    /// The addresses on the blocklist, among other words; empty if Ceph does not answer.
    fileprivate func blocklistEntries() -> Set<String> {
        let list = command(#"{"prefix":"osd blocklist ls"}"#).output
        return Set(list.split(whereSeparator: \.isWhitespace).map(String.init))
    }

    /// Blocklists those of `ended` that watch or lock the image, and then removes their lock.
    ///
    /// The next emulator could do that, but librbd would wait for a second entry, up to 1 s for each VM.
    /// The corresponding C functions are `rbd_get_id`, `rados_list_lockers` and `rados_break_lock`.
    fileprivate func release(_ image: RBDImage, from ended: [String], watchers: [String]) throws(CephError) {
        func text(_ room: [CChar]) -> String {
            String(decoding: room.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        }
        let room = [CChar](repeating: 0, count: 256)
        var (id, tag, client, cookie, address) = (room, room, room, room, room)
        var (isExclusive, tagCount, clientCount, cookieCount, addressCount) = (Int32(0), 256, 256, 256, 256)
        let context = unsafe try context(pool: image.pool, namespace: image.namespace)
        try check(unsafe rbd_get_id(openForReading(image), &id, 256), "learn its id")
        let header = "rbd_header." + text(id)
        let count = unsafe rados_list_lockers(
            context,
            header,
            "rbd_lock",
            &isExclusive,
            &tag,
            &tagCount,
            &client,
            &clientCount,
            &cookie,
            &cookieCount,
            &address,
            &addressCount
        )
        let owner = count == 1 ? ended.first { [$0, "v1:" + $0].contains(text(address)) } : nil
        let left = Set(ended.filter { $0 == owner || watchers.contains($0) })
        guard !left.isEmpty else { return }
        try evict(Array(left.subtracting(blocklistEntries())), within: .seconds(5))
        guard owner != nil else { return }
        try waitForLatestMap()
        try check(unsafe rados_break_lock(context, header, "rbd_lock", client, cookie), "break its lock")
    }

    /// The corresponding C function is `rbd_open_read_only`.
    private func openForReading(_ image: RBDImage) throws(CephError) -> rbd_image_t? {
        let context = unsafe try context(pool: image.pool, namespace: image.namespace)
        var opened: rbd_image_t? = nil
        try check(unsafe rbd_open_read_only(context, image.name, &opened, nil), "open it", pool: image.pool)
        return unsafe opened
    }

    /// The corresponding C functions are `rbd_read` and `rbd_watchers_list`.
    fileprivate func readAndListWatchers(of image: RBDImage) throws(CephError) -> [String] {
        let opened = unsafe try openForReading(image)
        var block = [CChar](repeating: 0, count: 512)
        try check(unsafe rbd_read(opened, 0, 512, &block), "read it", pool: image.pool)
        guard image.isWritten else { return [] }
        var count = 256
        var watchers = unsafe [rbd_image_watcher_t](repeating: rbd_image_watcher_t(), count: count)
        try check(unsafe rbd_watchers_list(opened, &watchers, &count), "list its watchers", pool: image.pool)
        return (0..<count).map { unsafe String(cString: watchers[$0].addr) }
    }

    /// The capability that the user lacks to write `image`, if any.
    ///
    /// The test changes nothing: Ceph checks capabilities before it finds that an object or an address does
    /// not exist.
    ///
    /// The corresponding C function is `rados_remove`.
    fileprivate func lack(toWrite image: RBDImage) -> CephError? {
        do throws(CephError) {
            try proveBlocklisting(pool: image.pool)
            let context = unsafe try context(pool: image.pool, namespace: image.namespace)
            // An image's objects have hexadecimal names.
            try check(
                unsafe rados_remove(context, "rbd_data.holdfast-no-object"),
                "write it",
                pool: image.pool
            )
            return nil
        } catch { return error.kind == .forbidden ? error : nil }
    }
}

extension OwnPorts {
    static func read() throws(CephError) -> OwnPorts {
        do { return try OwnPorts() } catch { throw CephError(.failed, "\(error)") }
    }

    /// Whether Ceph's `IP:PORT/NONCE` is on this host.
    func has(_ address: String) -> Bool {
        let ip = address[..<(address.lastIndex(of: ":") ?? address.endIndex)]
        return SocketAddress("\(ip):1", defaultPort: 1).flatMap { port(having: $0.bytes) } != nil
    }
}
