/// One file or directory that a FUSE volume shows.
package struct FuseNode: Sendable {
    /// The node's number; the root directory is 1.
    package var number: UInt64
    /// The node's name in its directory.
    package var name: String
    package var isDirectory: Bool
    /// The node's size in bytes.
    package var size: Int64
    package var permissions: UInt32

    package init(
        number: UInt64,
        name: String,
        isDirectory: Bool = false,
        size: Int64 = 0,
        permissions: UInt32 = 0o600
    ) {
        self.number = number
        self.name = name
        self.isDirectory = isDirectory
        self.size = size
        self.permissions = permissions
    }
}

/// The files that a FUSE volume serves.
///
/// All calls come from the thread that calls `FuseVolume.serve`.
///
/// Outcomes are error numbers, zero for success. A reply may be kept and answered later: the caller in the
/// kernel waits.
package protocol FuseFiles: AnyObject {
    /// The node with this number; nil when there is none.
    func node(_ number: UInt64) -> FuseNode?
    func children(of directory: UInt64) -> [FuseNode]
    /// A new file; nil when none may be made here.
    func create(_ name: String, in directory: UInt64) -> FuseNode?
    func open(_ node: UInt64) -> Int32
    /// The last descriptor of one open is closed.
    func close(_ node: UInt64)
    func read(_ node: UInt64, offset: Int64, count: Int, reply: FuseReply)
    func write(_ node: UInt64, offset: Int64, bytes: [UInt8], reply: FuseReply)
    /// Makes all earlier writes durable.
    func sync(_ node: UInt64, reply: FuseReply)
    func resize(_ node: UInt64, to size: Int64) -> Int32
    /// Handles an ioctl.
    ///
    /// The command number determines the size of `input`.
    func control(_ node: UInt64, command: UInt32, input: [UInt8], outputCount: Int, reply: FuseReply)
}
