import Config
import DaemonAPI
import FoundationEssentials
import ManagerCore

extension IncidentText {
    /// The message as a mail (RFC 5322).
    ///
    /// All but the first of an incident are replies, so they form one thread.
    func mail(to receiver: ReceiverSettings, isFirst: Bool) -> String {
        let root = "<\(IncidentText.atom(incident.id))@holdfast.invalid>"
        let own =
            "<\(IncidentText.atom("\(incident.id)-\(host)-\(incident.revision)-\(wallSeconds)"))@holdfast.invalid>"
        // Never give the closing mail the root id: a mailbox may drop a second mail with the same id.
        let isRoot = isFirst && incident.state == .open
        var headers = [
            "From: Holdfast <\(receiver.from)>", "To: \(receiver.to.joined(separator: ",\r\n "))",
            "Date: \(date)",
            "Subject: \(IncidentText.header((isFirst ? "" : "Re: ") + subject))",
            "Message-ID: \(isRoot ? root : own)",
            "Auto-Submitted: auto-generated", "X-Holdfast-State: \(incident.state.rawValue)",
            "X-Holdfast-Level: \(incident.level.rawValue)", "MIME-Version: 1.0",
            "Content-Type: text/plain; charset=utf-8", "Content-Transfer-Encoding: quoted-printable",
        ]
        if !isFirst { headers += ["In-Reply-To: \(root)", "References: \(root)"] }
        return headers.joined(separator: "\r\n") + "\r\n\r\n" + IncidentText.quotedPrintable(body)
    }

    private var date: String {
        let parts = IncidentText.time(wallSeconds).split { "-TZ".contains($0) }
        let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
        guard parts.count == 4, let month = Int(parts[1]) else { return "1 Jan 1970 00:00:00 +0000" }
        return "\(parts[2]) \(months[(month + 11) % 12]) \(parts[0]) \(parts[3]) +0000"
    }

    private static func atom(_ text: String) -> String {
        String(text.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    }

    /// The text as a header's value; encoded words (RFC 2047) hold whatever is not printable ASCII.
    private static func header(_ text: String) -> String {
        let scalars = Array(text.unicodeScalars.prefix(200))
        guard scalars.contains(where: { $0.value < 0x20 || $0.value > 0x7E }) else {
            return String(text.prefix(200))
        }
        return stride(from: 0, to: scalars.count, by: 9).map { start in
            let piece = scalars[start...].prefix(9).map { $0.value < 0x20 ? " " : String($0) }.joined()
            return "=?utf-8?B?\(Data(piece.utf8).base64EncodedString())?="
        }.joined(separator: "\r\n ")
    }

    /// The encoding of RFC 2045, because a sentence can list more VMs than a line of a mail may hold.
    private static func quotedPrintable(_ text: String) -> String {
        let bytes = Array(text.utf8)
        var (encoded, width) = ("", 0)
        for (index, byte) in bytes.enumerated() {
            guard byte != 0x0A else {
                encoded = encoded + "\r\n"
                width = 0
                continue
            }
            let endsLine = index + 1 == bytes.count || bytes[index + 1] == 0x0A
            let isPlain = byte != 0x3D && byte < 0x7F && (byte > 0x20 || byte == 0x20 && !endsLine)
            let piece =
                isPlain
                ? String(Unicode.Scalar(byte))
                : (byte < 16 ? "=0" : "=") + String(byte, radix: 16, uppercase: true)
            if width + piece.utf8.count > 75 {
                encoded += "=\r\n"
                width = 0
            }
            encoded += piece
            width += piece.utf8.count
        }
        return encoded
    }
}
