import CCeph
import CephAccess
import Glibc

/// The objects of one statefile (docs/internals/formats.md); each call blocks until Ceph answers.
///
/// Safety: the context is valid until the process ends, and librados allows calls from any thread. An
/// operation copies what it is given, and is released by the function that created it.
@safe
final class StatefileObjects: @unchecked Sendable {
    let ceph: CephConnection
    let pool: String
    private let name: String
    private let context: rados_ioctx_t?

    private static let sizePrefix = "holdfast-size/"

    init(_ ceph: CephConnection, pool: String, namespace: String, name: String) throws(CephError) {
        unsafe context = try ceph.context(pool: pool, namespace: namespace)
        self.ceph = ceph
        self.pool = pool
        self.name = name
    }

    private func object(at offset: Int) -> String {
        offset < ObjectRequest.objectBytes ? name : "\(name).part\(offset / ObjectRequest.objectBytes)"
    }

    /// The statefile's size in bytes.
    func size() throws(CephError) -> Int {
        guard let size = try keys(after: Self.sizePrefix).first.flatMap({ Int($0) }), size > 0 else {
            throw CephError(.failed, "the object \(name) holds somebody else's data; choose another name")
        }
        return size
    }

    /// Creates the first object; false if it exists.
    func createFirst(size: Int) throws(CephError) -> Bool {
        do throws(CephError) {
            try unsafe change(at: 0, mustExist: false) { operation in
                unsafe rados_write_op_create(operation, LIBRADOS_CREATE_EXCLUSIVE, nil)
                unsafe Self.set(key: "\(Self.sizePrefix)\(size)", isPresent: true, in: operation)
            }
            return true
        } catch {
            if error.code == EEXIST { return false }
            guard error.code == EOPNOTSUPP else { throw error }
            throw CephError(
                .failed,
                "the pool \(pool) is erasure-coded; choose a replicated one from 'ceph osd pool ls detail'"
            )
        }
    }

    /// Gives every object its final size, because a full pool accepts only writes that make nothing larger.
    func extend(to size: Int) throws(CephError) {
        for offset in stride(from: 0, to: size, by: ObjectRequest.objectBytes) {
            try unsafe change(at: offset, mustExist: false) { operation in
                unsafe rados_write_op_create(operation, LIBRADOS_CREATE_IDEMPOTENT, nil)
                unsafe rados_write_op_truncate(
                    operation,
                    UInt64(min(size - offset, ObjectRequest.objectBytes))
                )
            }
        }
    }

    /// Removes the objects as far as possible, the first one last.
    func remove(size: Int) {
        for offset in stride(from: 0, to: size, by: ObjectRequest.objectBytes).reversed() {
            try? unsafe change(at: offset) { unsafe rados_write_op_remove($0) }
        }
    }

    /// Reads `count` bytes; what lies beyond the end of an object reads as zeros.
    func read(_ count: Int, at offset: Int) throws(CephError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let start = UInt64(offset % ObjectRequest.objectBytes)
        let result = unsafe rados_read(context, object(at: offset), &bytes, count, start)
        try ceph.check(result, "read the object \(object(at: offset))", pool: pool)
        return bytes
    }

    func write(_ bytes: [UInt8], at offset: Int) throws(CephError) {
        let start = UInt64(offset % ObjectRequest.objectBytes)
        try unsafe change(at: offset) { unsafe rados_write_op_write($0, bytes, bytes.count, start) }
    }

    /// Makes one atomic change; the corresponding C function is `rados_write_op_operate`.
    private func change(at offset: Int, mustExist: Bool = true, _ fill: (rados_write_op_t?) -> Void)
        throws(CephError)
    {
        let operation = unsafe rados_create_write_op()
        defer { unsafe rados_release_write_op(operation) }
        // A write must not bring back a part of a statefile that was removed.
        if mustExist { unsafe rados_write_op_assert_exists(operation) }
        unsafe fill(operation)
        let flags = Int32(LIBRADOS_OPERATION_FULL_TRY)
        let result = unsafe rados_write_op_operate(operation, context, object(at: offset), nil, flags)
        try ceph.check(result, "write the object \(object(at: offset))", pool: pool)
    }

    // MARK: the keys in the first object's omap

    /// The rest of each key that begins with `prefix`.
    func keys(after prefix: String) throws(CephError) -> [String] {
        var keys: [String] = []
        while true {
            let page = try page(of: prefix, after: keys.last ?? "")
            if page.isEmpty { return keys.map { String($0.dropFirst(prefix.count)) } }
            keys += page
        }
    }

    private func page(of prefix: String, after last: String) throws(CephError) -> [String] {
        let operation = unsafe rados_create_read_op()
        defer { unsafe rados_release_read_op(operation) }
        // The iterator is made at once, and filled by the operation.
        var iterator: rados_omap_iter_t? = nil
        unsafe rados_read_op_omap_get_vals2(operation, last, prefix, 256, &iterator, nil, nil)
        defer { unsafe rados_omap_get_end(iterator) }
        let result = unsafe rados_read_op_operate(operation, context, name, 0)
        try ceph.check(result, "read the object \(name)", pool: pool)
        var keys: [String] = []
        var key: UnsafeMutablePointer<CChar>? = nil
        while unsafe rados_omap_get_next2(iterator, &key, nil, nil, nil) == 0, let text = unsafe key {
            keys.append(unsafe String(cString: text))
        }
        return keys
    }

    func set(key: String, isPresent: Bool) throws(CephError) {
        try unsafe change(at: 0) { unsafe Self.set(key: key, isPresent: isPresent, in: $0) }
    }

    private static func set(key: String, isPresent: Bool, in operation: rados_write_op_t?) {
        unsafe key.withCString { text in
            if isPresent {
                unsafe rados_write_op_omap_set2(operation, [text], [text], [key.utf8.count], [0], 1)
            } else {
                unsafe rados_write_op_omap_rm_keys2(operation, [text], [key.utf8.count], 1)
            }
        }
    }
}
