import Config
import DaemonAPI
import FoundationEssentials
import Glibc
import LinuxPlatform
import ManagerCore
import PoolModel

/// Why a message did not get through.
///
/// It holds no secret.
struct DeliveryError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Sends one message with curl(1), so that TLS, DNS and a hanging server stay outside the manager's process.
///
/// curl runs without privileges. Secrets reach it on standard input, never as arguments or environment.
struct CurlTransfer {
    let receiver: ReceiverSettings

    private static let limitSeconds = 20
    private static let programs = ["/usr/bin/curl", "/usr/local/bin/curl"]

    /// Blocks for at most half a minute.
    func send(_ text: IncidentText, isFirst: Bool) throws(DeliveryError) {
        let (program, options) = (try CurlTransfer.program(), try options(host: text.host))
        let authorities = try authorities()
        let run: ProgramRun
        do {
            let body: Data =
                switch receiver.kind {
                case .mail: Data(text.mail(to: receiver, isFirst: isFirst).utf8)
                case .webhook: try text.webhook()
                }
            run = try ProgramRun(
                program,
                ["--disable", "--config", "-"],
                input: options,
                files: [Array(body)] + authorities,
                as: .network,
                deadline: BootClock().now() + .milliseconds((CurlTransfer.limitSeconds + 5) * 1000)
            )
        } catch {
            throw DeliveryError("curl cannot be started: \(error)")
        }
        let lines = run.output.split(whereSeparator: \.isNewline)
        // CURLE_USE_SSL_FAILED.
        if run.ending == .exited(status: 64), receiver.requiresTLS {
            throw DeliveryError(
                "the mail server does not offer STARTTLS, so nothing was sent; turn it on there, or allow plain mail"
                    + " with 'holdfast pool set alerts.receivers.\(receiver.name).require-tls=false'"
            )
        }
        guard run.ending == .exited(status: 0) else {
            let said = lines.first { $0.hasPrefix("curl: ") }.map { String($0.prefix(300)) }
            throw DeliveryError(said ?? "curl did not finish within \(CurlTransfer.limitSeconds) s")
        }
        // Check the status, because curl counts a redirection or a refusal as a success.
        guard let status = lines.last, status.hasPrefix("2") else {
            throw DeliveryError("the server answered with status \(lines.last ?? "none")")
        }
    }

    /// Checks what can be checked without sending: the program and the files.
    func check() throws(DeliveryError) {
        _ = (try options(host: ""), try authorities(), try CurlTransfer.program())
    }

    private static func program() throws(DeliveryError) -> String {
        guard let found = programs.first(where: SmallFile.exists) else {
            throw DeliveryError("\(programs[0]) is missing; install the package curl")
        }
        return found
    }

    /// The content of the receiver's `ca-file`, if it has one; curl's user may not be able to read that file.
    private func authorities() throws(DeliveryError) -> [[UInt8]] {
        guard let path = receiver.caFile else { return [] }
        do throws(SystemError) { return [try SmallFile.read(path, limit: 1 << 22)] } catch {
            throw DeliveryError("\(error); every host needs this file")
        }
    }

    /// The configuration for curl's `--config`.
    private func options(host: String) throws(DeliveryError) -> String {
        let bodyFile = "/dev/fd/3"
        var flags = ["silent", "show-error", "globoff"]
        var values: [(String, String?)] = [
            ("max-time", "\(CurlTransfer.limitSeconds)"),
            ("proto", "=" + receiver.schemes.joined(separator: ",")),
            ("output", "/dev/null"), ("write-out", "\n%{response_code}\n"),
            ("cacert", receiver.caFile.map { _ in "/dev/fd/4" }),
            ("proxy", receiver.proxy),
        ]
        if let user = receiver.user, let file = receiver.passwordFile {
            values.append(("user", user + ":" + (try CurlTransfer.secret(file))))
        }
        if let file = receiver.tokenFile {
            values.append(("header", "Authorization: Bearer " + (try CurlTransfer.secret(file))))
        }
        var url = receiver.url ?? ""
        if let file = receiver.urlFile { url = try CurlTransfer.secret(file) }
        let base = url.hasSuffix("/") ? String(url.dropLast()) : url
        switch receiver.kind {
        case .mail:
            // The path is the name in EHLO.
            values.append(("url", base.split(separator: "/").count > 2 ? base : base + "/" + host))
            values +=
                [("upload-file", bodyFile), ("mail-from", receiver.from)]
                + receiver.to.map { ("mail-rcpt", $0) }
            // One address that no longer exists must not keep the mail from the others.
            flags += ["mail-rcpt-allowfails"] + (receiver.requiresTLS ? ["ssl-reqd"] : [])
        case .webhook:
            values.append(("url", url))
            values += [
                ("data-binary", "@" + bodyFile), ("header", "Content-Type: application/json"),
                ("header", "Expect:"),
            ]
            values.append(("user-agent", "Holdfast"))
        }
        let lines = values.compactMap { key, value in value.map { "\(key) = \"\(CurlTransfer.escaped($0))\"" }
        }
        return (flags + lines).joined(separator: "\n") + "\n"
    }

    private static func escaped(_ text: String) -> String {
        let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "\n": "\\n", "\r": "\\r"]
        return text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined()
    }

    /// The first line of a file that only its owner may read.
    ///
    /// It is read for each message, so it can be replaced.
    private static func secret(_ path: String) throws(DeliveryError) -> String {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(path) } catch {
            throw DeliveryError("\(error); every host needs this file")
        }
        guard status.kind == .regular, status.owner == 0 || status.owner == geteuid(),
            status.permissions & 0o077 == 0
        else {
            throw DeliveryError(
                "\(path) holds a secret: it must be a file of root with mode 600; run 'chmod 600' on it"
            )
        }
        guard let line = SmallFile.firstLine(of: path)?.split(separator: "\r").first else {
            throw DeliveryError("\(path) is empty or cannot be read; its first line must be the secret")
        }
        return String(line)
    }
}
