import CMicroHTTP
package import LinuxPlatform

/// Answers GET and HEAD requests with text, one at a time on a thread of libmicrohttpd.
package final class HTTPServer: Sendable {
    package struct Reply: Sendable {
        var status: UInt32
        var type: String
        var body: String

        package init(status: UInt32 = 200, type: String = "text/plain; charset=utf-8", _ body: String) {
            self.status = status
            self.type = type
            self.body = body
        }
    }
    private let answer: @Sendable (_ path: String, _ accept: String) -> Reply

    /// `answer` gets the path without the query, and the Accept header.
    package init(answer: @escaping @Sendable (_ path: String, _ accept: String) -> Reply) {
        self.answer = answer
    }

    /// Serves at `address` until the process ends; `bound` is called before the first request is read.
    ///
    /// The corresponding C function is `MHD_start_daemon`.
    package func start(at address: SocketAddress, bound: () throws(SystemError) -> Void) throws(SystemError) {
        // Both strings live during the call.
        let socket = unsafe hf_http_listen(address.host, "\(address.port)")
        guard socket >= 0 else {
            throw SystemError(call: "bind", subject: address.description, code: -socket)
        }
        try bound()
        // The retain is never released, so the context outlives every request.
        let context = unsafe Unmanaged.passRetained(self).toOpaque()
        let isStarted = unsafe hf_http_serve(
            socket,
            { context, connection, path, method, _, _, _, _ in
                // The library's strings end with 0, and live until the reply is queued.
                guard let context = unsafe context, let path = unsafe path, let method = unsafe method else {
                    return hf_http_refusal()
                }
                let header = unsafe hf_http_header(connection, "Accept")
                let accept = unsafe header.map { unsafe String(cString: $0) } ?? ""
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context).takeUnretainedValue()
                let reply = unsafe server.reply(String(cString: method), String(cString: path), accept)
                return unsafe hf_http_reply(
                    connection,
                    reply.status,
                    reply.type,
                    reply.body,
                    reply.body.utf8.count
                )
            },
            context
        )
        // The library has closed the socket. It fails only for lack of memory or threads.
        guard isStarted else {
            throw SystemError(call: "MHD_start_daemon", subject: address.description, code: 12)
        }
    }

    private func reply(_ method: String, _ path: String, _ accept: String) -> Reply {
        method == "GET" || method == "HEAD"
            ? answer(path, accept) : Reply(status: 405, "Only GET is allowed.\n")
    }
}
