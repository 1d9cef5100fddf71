/// A request to the `holdfast-ceph` that serves a statefile; only one is open at a time.
///
/// Requests and answers are packets on the program's standard input. Data and error messages lie in a file in
/// memory, its descriptor 3. So the caller neither allocates nor blocks.
package struct ObjectRequest: BitwiseCopyable, Sendable {
    package enum Verb: Int, Sendable {
        /// Connects if necessary; the answer is the statefile's size.
        case open = 1
        /// Creates the missing objects, `byteCount` bytes for a new statefile; the answer is its size.
        case create
        /// Removes the statefile if this client has created it.
        case takeBack
        case read
        case write
        /// Fails unless the user may write and blocklist.
        case prove
        /// Adds this client to its writer's list; the other listed clients become its predecessors.
        case register
        /// Has the predecessors blocklisted in the background; the answer is how many are left.
        case takeOver
    }

    /// The program's first argument.
    ///
    /// A running daemon may start a newer program, so a change of the packets needs a new name beside this
    /// name.
    package static let service = "statefile-1"
    /// The size of each object, as in RBD; no request crosses the end of an object.
    package static let objectBytes = 4 << 20

    private var verbNumber: Int
    package var offsetBytes: Int
    package var byteCount: Int
    package var verb: Verb? { Verb(rawValue: verbNumber) }

    package init(_ verb: Verb, offsetBytes: Int = 0, byteCount: Int = 0) {
        (verbNumber, self.offsetBytes, self.byteCount) = (verb.rawValue, offsetBytes, byteCount)
    }
}

/// The answer to an `ObjectRequest`.
package struct ObjectAnswer: BitwiseCopyable, Sendable {
    /// A `CephError.Kind`; 0 for success.
    package var errorKind: Int32 = 0
    package var errorCode: Int32 = 0
    /// What the verb asks for, or the length of the error message in bytes.
    package var value = 0

    package init() {}
}
