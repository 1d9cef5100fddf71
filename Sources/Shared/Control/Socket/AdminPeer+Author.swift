package import DaemonAPI
import LinuxPlatform

extension AdminPeer {
    /// The client with these credentials, and with the login UID that the kernel keeps for its process.
    init(reading process: Int32, user: UInt32, mayOnlyAsk: Bool = false) {
        self.init(processID: process, userID: user, mayOnlyAsk: mayOnlyAsk)
        let login = SmallFile.firstLine(of: "/proc/\(process)/loginuid").flatMap { UInt32($0) }
        loginUserID = login == .max ? nil : login
    }

    /// This process, for the commands that act without a service.
    package static var own: AdminPeer { AdminPeer(reading: OwnProcess.number, user: OwnProcess.user) }

    /// Who gave a command, for the history and the journal: `ada`, or `root (for Ada Lovelace)`.
    ///
    /// The account comes from the kernel. `name` is whatever the caller says, so it never stands alone.
    package func author(for name: String?) -> String {
        let account = Self.account(loginUserID ?? userID)
        let scalars = (name ?? "").unicodeScalars.filter {
            ![.control, .format, .lineSeparator, .paragraphSeparator].contains($0.properties.generalCategory)
        }
        let said = String(String.UnicodeScalarView(scalars.prefix(56)))
        return said.isEmpty || said == account ? account : "\(account) (for \(said))"
    }

    /// Only /etc/passwd is asked, because a directory service could hang the socket's thread.
    private static func account(_ user: UInt32) -> String {
        guard user != 0 else { return "root" }
        let text = String(decoding: (try? SmallFile.read("/etc/passwd", limit: 4 << 20)) ?? [], as: UTF8.self)
        let entries = text.split(separator: "\n").lazy.map {
            $0.split(separator: ":", omittingEmptySubsequences: false)
        }
        return entries.first { $0.count > 2 && UInt32($0[2]) == user }.map { String($0[0]) } ?? "user \(user)"
    }
}
