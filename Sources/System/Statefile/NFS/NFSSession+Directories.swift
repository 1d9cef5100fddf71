import CNFS
import PoolModel

/// Operations that change or list directories.
///
/// With a `sync` export, the server commits each change before it answers (RFC 1813, section 4.8). An answer
/// is therefore equivalent to an fsync of the directory.
extension NFSSession {
    /// More pages than a statefile's directories ever have.
    private static let pageLimit = 64
    private static let pageBytes: UInt32 = 32 << 10
    /// The maximum number of attempts to list a directory that keeps changing.
    private static let listingLimit = 8

    /// The names in a directory, without `.` and `..`, in the server's order.
    mutating func list(
        _ directory: NFSFileHandle,
        name: String,
        deadline: MonotonicInstant
    ) throws(NFSError) -> [String] {
        for _ in 0..<NFSSession.listingLimit {
            if let names = try listOnce(directory, name: name, deadline: deadline) { return names }
        }
        throw .restless(address, name: name)
    }

    /// Lists the directory once; nil if it changed during the listing.
    ///
    /// In that case nfs-ganesha repeats a name or reports a missing entry.
    ///
    /// The corresponding C function is `rpc_nfs3_readdir_async`.
    private mutating func listOnce(
        _ directory: NFSFileHandle,
        name: String,
        deadline: MonotonicInstant
    ) throws(NFSError) -> [String]? {
        var names: [String] = []
        var cookie: UInt64 = 0
        var verifier: UInt64 = 0
        for _ in 0..<NFSSession.pageLimit {
            let call = unsafe try call(0)
            call.page = NFSDirectoryPage()
            unsafe try queue(.listing(name)) { context in
                unsafe directory.withNative { handle in
                    var arguments = unsafe READDIR3args()
                    unsafe arguments.dir = unsafe handle
                    unsafe arguments.cookie = cookie
                    unsafe withUnsafeMutableBytes(of: &arguments.cookieverf) { room in
                        unsafe room.storeBytes(of: verifier, as: UInt64.self)
                    }
                    unsafe arguments.count = NFSSession.pageBytes
                    return unsafe rpc_nfs3_readdir_async(
                        context,
                        NFSSession.wasListed,
                        &arguments,
                        call.context
                    )
                }
            }
            try finish(1, .listing(name), until: deadline)
            let page: NFSDirectoryPage
            do throws(NFSError) {
                page = try succeeded(0, .listing(name)).page
            } catch {
                if case .refused(_, _, .noSuchName) = error { return nil }
                throw error
            }
            for entry in page.names where entry != "." && entry != ".." {
                guard !names.contains(entry) else { return nil }
                names.append(entry)
            }
            if page.isLast { return names }
            // An empty page would make no progress.
            guard !page.names.isEmpty else { throw .refused(address, .listing(name), .serverFault) }
            cookie = page.cookie
            verifier = page.verifier
        }
        throw .tooManyFiles(address, name: name)
    }

    private static let wasListed: rpc_cb = { _, status, data, context in
        unsafe RPCCall.finish(context, status, data) { (call, answer: UnsafePointer<READDIR3res>) in
            let status = unsafe NFSStatus(answer.pointee.status.rawValue)
            guard status == .ok else { return status }
            var found = unsafe answer.pointee.READDIR3res_u.resok
            var page = NFSDirectoryPage()
            // The library owns the list and its strings. They are valid during the callback.
            var next = unsafe found.reply.entries
            while let entry = unsafe next {
                if let text = unsafe entry.pointee.name { page.names.append(unsafe String(cString: text)) }
                page.cookie = unsafe entry.pointee.cookie
                unsafe next = unsafe entry.pointee.nextentry
            }
            page.isLast = unsafe found.reply.eof != 0
            page.verifier = unsafe withUnsafeBytes(of: &found.cookieverf) { unsafe $0.load(as: UInt64.self) }
            call.page = page
            return status
        }
    }

    /// Creates an empty regular file, which must not exist yet.
    ///
    /// The corresponding C function is `rpc_nfs3_create_async`.
    mutating func create(
        _ name: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFileHandle {
        let call = unsafe try call(0)
        unsafe try queue(.making(name)) { context in
            unsafe NFSSession.withName(name, in: directory) { place in
                var arguments = unsafe CREATE3args()
                unsafe arguments.where = unsafe place
                unsafe arguments.how.mode = GUARDED
                unsafe arguments.how.createhow3_u.g_obj_attributes = NFSSession.attributes(mode: 0o600)
                return unsafe rpc_nfs3_create_async(
                    context,
                    { _, status, data, context in
                        unsafe RPCCall.finish(context, status, data) {
                            (call, answer: UnsafePointer<CREATE3res>) in
                            let status = unsafe NFSStatus(answer.pointee.status.rawValue)
                            guard status == .ok else { return status }
                            let made = unsafe answer.pointee.CREATE3res_u.resok.obj
                            call.handle = unsafe NFSSession.handle(made)
                            return status
                        }
                    },
                    &arguments,
                    call.context
                )
            }
        }
        return try finishMaking(name, in: directory, deadline: deadline)
    }

    /// Creates a directory, which must not exist yet.
    ///
    /// The corresponding C function is `rpc_nfs3_mkdir_async`.
    mutating func makeDirectory(
        _ name: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFileHandle {
        let call = unsafe try call(0)
        unsafe try queue(.making(name)) { context in
            unsafe NFSSession.withName(name, in: directory) { place in
                var arguments = unsafe MKDIR3args()
                unsafe arguments.where = unsafe place
                unsafe arguments.attributes = NFSSession.attributes(mode: 0o700)
                return unsafe rpc_nfs3_mkdir_async(
                    context,
                    { _, status, data, context in
                        unsafe RPCCall.finish(context, status, data) {
                            (call, answer: UnsafePointer<MKDIR3res>) in
                            let status = unsafe NFSStatus(answer.pointee.status.rawValue)
                            guard status == .ok else { return status }
                            let made = unsafe answer.pointee.MKDIR3res_u.resok.obj
                            call.handle = unsafe NFSSession.handle(made)
                            return status
                        }
                    },
                    &arguments,
                    call.context
                )
            }
        }
        return try finishMaking(name, in: directory, deadline: deadline)
    }

    private mutating func finishMaking(
        _ name: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFileHandle {
        try finish(1, .making(name), until: deadline)
        if let handle = try succeeded(0, .making(name)).handle { return handle }
        // The handle in the answer is optional.
        guard let file = try lookUp(name, in: directory, deadline: deadline) else {
            throw .refused(address, .making(name), .stale)
        }
        return file.handle
    }

    private static func handle(_ made: post_op_fh3) -> NFSFileHandle? {
        guard unsafe made.handle_follows != 0 else { return nil }
        let handle = unsafe made.post_op_fh3_u.handle
        return unsafe NFSFileHandle(handle.data.data_val, count: Int(handle.data.data_len))
    }

    private static func attributes(mode: UInt32) -> sattr3 {
        var attributes = sattr3()
        attributes.mode.set_it = 1
        unsafe attributes.mode.set_mode3_u.mode = mode
        return attributes
    }

    /// Renames a file within a directory, replacing any file with the new name.
    ///
    /// The corresponding C function is `rpc_nfs3_rename_async`.
    mutating func rename(
        _ name: String,
        to newName: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        let call = unsafe try call(0)
        unsafe try queue(.renaming(name)) { context in
            unsafe NFSSession.withName(name, in: directory) { from in
                unsafe NFSSession.withName(newName, in: directory) { to in
                    var arguments = unsafe RENAME3args(from: from, to: to)
                    return unsafe rpc_nfs3_rename_async(
                        context,
                        { _, status, data, context in
                            unsafe RPCCall.finish(context, status, data) {
                                (_, answer: UnsafePointer<RENAME3res>) in
                                unsafe NFSStatus(answer.pointee.status.rawValue)
                            }
                        },
                        &arguments,
                        call.context
                    )
                }
            }
        }
        try finish(1, .renaming(name), until: deadline)
        _ = try succeeded(0, .renaming(name))
    }

    /// Removes a file if it exists.
    ///
    /// The corresponding C function is `rpc_nfs3_remove_async`.
    mutating func remove(
        _ name: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        let call = unsafe try call(0)
        unsafe try queue(.removing(name)) { context in
            unsafe NFSSession.withName(name, in: directory) { place in
                var arguments = unsafe REMOVE3args(object: place)
                return unsafe rpc_nfs3_remove_async(
                    context,
                    { _, status, data, context in
                        unsafe RPCCall.finish(context, status, data) {
                            (_, answer: UnsafePointer<REMOVE3res>) in
                            unsafe NFSStatus(answer.pointee.status.rawValue)
                        }
                    },
                    &arguments,
                    call.context
                )
            }
        }
        try finish(1, .removing(name), until: deadline)
        if try status(0) == .noSuchName { return }
        _ = try succeeded(0, .removing(name))
    }

    /// Removes an empty directory if it exists.
    ///
    /// The corresponding C function is `rpc_nfs3_rmdir_async`.
    mutating func removeDirectory(
        _ name: String,
        in directory: NFSFileHandle,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        let call = unsafe try call(0)
        unsafe try queue(.removing(name)) { context in
            unsafe NFSSession.withName(name, in: directory) { place in
                var arguments = unsafe RMDIR3args(object: place)
                return unsafe rpc_nfs3_rmdir_async(
                    context,
                    { _, status, data, context in
                        unsafe RPCCall.finish(context, status, data) {
                            (_, answer: UnsafePointer<RMDIR3res>) in
                            unsafe NFSStatus(answer.pointee.status.rawValue)
                        }
                    },
                    &arguments,
                    call.context
                )
            }
        }
        try finish(1, .removing(name), until: deadline)
        if try status(0) == .noSuchName { return }
        _ = try succeeded(0, .removing(name))
    }
}
