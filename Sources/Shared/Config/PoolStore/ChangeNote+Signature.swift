import Control
package import MessageAuthentication
package import PoolChange

// The pool key does not show who wrote a note, so a request to join carries the signature of its token.
extension ChangeNote {
    /// Signs the request to join.
    package mutating func sign(with token: SealingKey) {
        signature = signedBytes.flatMap(token.signature).map(HexDigits.text)
    }

    /// Whether the owner of the request's token has signed it.
    package var isSigned: Bool {
        guard case .join(let request) = join?.request, let signedBytes,
            let signature = signature.flatMap({ HexDigits.bytes($0) })
        else { return false }
        return SealingKey.isValid(signature, of: signedBytes, by: request.token)
    }

    private var signedBytes: [UInt8]? { (try? join?.jsonBytes()).map { Array("join ".utf8) + $0 } }
}
