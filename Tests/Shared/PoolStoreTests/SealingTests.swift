import MessageAuthentication
import Testing

@Suite("Sealed boxes")
struct SealingTests {
    @Test("the public key is the one of RFC 7748, section 6.1")
    func publicKey() throws {
        let secret = HexDigits.bytes("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a")
        let key = try #require(secret.flatMap { SealingKey($0) })
        #expect(
            HexDigits.text(Array(key.publicKey.prefix(32)))
                == "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a"
        )
    }

    @Test("a signature is valid only for its message and its key")
    func signatures() throws {
        let keys = ["one", "two"].compactMap { SealingKey(token: $0) }
        let (signature, names) = (
            try #require(keys[0].signature(of: [1])), keys.map { HexDigits.text($0.publicKey) }
        )
        #expect(names.map { SealingKey.isValid(signature, of: [1], by: $0) } == [true, false])
        #expect(!SealingKey.isValid(signature, of: [2], by: names[0]))
        #expect(
            !SealingKey.isValid([], of: [1], by: names[0]) && !SealingKey.isValid(signature, of: [1], by: "")
        )
    }

    @Test("only its readers open a box, and only while it is unchanged")
    func readers() throws {
        let keys = ["one", "two", "three"].compactMap { SealingKey(token: $0) }
        let message = Array("the pool's key".utf8)
        let box = try #require(SealedBox(message, to: [keys[0].publicKey, keys[1].publicKey]))
        #expect(keys.map { box.open(with: $0) } == [message, message, nil])
        for index in box.ciphertext.indices {
            var changed = box.ciphertext
            changed[index] ^= 1
            #expect(
                SealedBox(sender: box.sender, readers: box.readers, ciphertext: changed).open(with: keys[0])
                    == nil
            )
        }
    }
}
