import Testing

@testable import Commands

@Suite("A support bundle holds no secret")
struct RedactionTests {
    private func clean(_ text: String, _ redaction: Redaction = Redaction()) -> String {
        String(decoding: redaction.clean(Array(text.utf8)), as: UTF8.self)
    }

    @Test("the pool's keys and CHAP secrets are removed wherever they appear")
    func knownSecrets() {
        var redaction = Redaction()
        redaction.learn(keyFile: "00aa11\n22BB33\n")
        redaction.learn(chapFile: "user ada\nsecret open sesame\ntarget-secret hush-hush\n")
        #expect(
            clean("ada: 00AA11, 22bb33, open sesame, hush-hush", redaction)
                == "ada: [removed], [removed], [removed], [removed]"
        )
    }

    @Test(
        "addresses lose their passwords, and web addresses their paths",
        arguments: [
            ("to https://chat.example/hooks/T0K3N failed", "to https://chat.example/[removed] failed"),
            ("\"http://a.example?key=1\"", "\"http://a.example/[removed]\""),
            ("https://ada:pw@a.example/x", "https://[removed]"),
            ("iscsi://ada%p/w@10.0.0.1/iqn/1", "iscsi://[removed]@10.0.0.1/iqn/1"),
            ("nfs://10.0.0.1/export ://", "nfs://10.0.0.1/export ://"),
        ]
    )
    func addresses(text: String, cleaned: String) { #expect(clean(text) == cleaned) }

    @Test("a configuration keeps only the values of known sections, even if it is not valid")
    func configuration() {
        let text = """
            early = "S3CRET"
            [[heartbeat.network]] # S3CRET
            name = "a#b" # S3CRET
            [statefile]
            chap-secret = "S3CRET"
            [fencing]
            agent = [{ pw = "S3CRET" }]
            agent.pw = "S3CRET"
            [[fencing.agent]]
            pw = "S3CRET"
            [alerts.mail]
            login = \"\"\"
            [host]
            S3CRET\"\"\"
            list = [
              "S3CRET",
            ]
            S3CRET without a key
            [timing]
            profile = "fast"
            """
        let cleaned = Redaction.configuration(text)
        #expect(cleaned.split(separator: "S3CRET").count == 1 && !cleaned.hasSuffix("S3CRET"), "\(cleaned)")
        for line: Substring in ["name = \"a#b\"", "login = [removed]", "profile = \"fast\""] {
            #expect(cleaned.split(separator: "\n").contains(line))
        }
    }
}
