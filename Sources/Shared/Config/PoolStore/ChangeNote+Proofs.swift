import Control
package import MessageAuthentication
package import PoolChange

// The pool key does not show who wrote a note, so a request to join carries signatures of its token.
extension ChangeNote {
    /// Signs the request to join for each host of `pool`.
    package mutating func sign(with token: SealingKey, for pool: PoolConfiguration) {
        proofs = (0..<pool.rowsUsed).map { row in
            pool.hosts.first { $0.row == row }.flatMap { proof(token, $0.publicKey) } ?? ""
        }
    }

    /// Whether the owner of the request's token has signed it for the host with this row and key.
    package func isSigned(forRow row: Int, key: SealingKey) -> Bool {
        guard case .join(let request) = join?.request, let proofs, row < proofs.count else { return false }
        return proofs[row] == proof(key, request.token)
    }

    private func proof(_ key: SealingKey, _ other: String) -> String? {
        guard let request = try? join?.jsonBytes(), let other = HexDigits.bytes(other) else { return nil }
        return key.signature(of: Array("join ".utf8) + request, sharedWith: other)
    }
}
