import Digests

/// A login that has gone to the identity provider and not come back. One secret is all of it, and travels in a signed
/// cookie: the browser can come back to any node, and no node keeps anything.
struct PendingLogin {
    /// Of a token that this cluster has made; at least 128 bits of chance.
    let id: String

    /// Comes back with the browser. Whoever was lured here with another's answer has another cookie, or none.
    var state: String { part("state") }
    /// Comes back in the ID token, which is thereby for this login.
    var nonce: String { part("nonce") }
    /// Whoever has only got hold of the provider's code lacks it (RFC 7636).
    var verifier: String { part("verifier") }
    var challenge: String { Base64.urlText(Digest.sha256(Array(verifier.utf8))) }

    /// None tells anything of the others.
    private func part(_ name: String) -> String { Base64.urlText(Digest.sha256(Array("\(name) \(id)".utf8))) }
}
