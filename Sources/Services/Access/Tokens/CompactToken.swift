/// A signed JSON Web Token taken apart (RFC 7515 §7.1), whoever has made it. Nothing of it has been believed yet.
struct CompactToken {
    let header: [UInt8]
    let payload: [UInt8]
    let signature: [UInt8]
    /// What the signature is of.
    let signedBytes: [UInt8]

    init?(_ text: Substring, maximumBytes: Int) {
        guard text.utf8.count <= maximumBytes else { return nil }
        let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3, let header = Base64.bytes(urlText: parts[0]),
            let payload = Base64.bytes(urlText: parts[1]), let signature = Base64.bytes(urlText: parts[2])
        else { return nil }
        self.header = header
        self.payload = payload
        self.signature = signature
        signedBytes = Array(text.utf8.dropLast(parts[2].count + 1))
    }

    /// Whether the signature is the key's, by ES256.
    func isSigned(by key: VerificationKey) -> Bool {
        key.verifies(signature, of: signedBytes, algorithm: .es256)
    }
}
