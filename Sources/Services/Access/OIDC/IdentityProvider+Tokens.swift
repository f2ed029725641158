extension IdentityProvider {
    private static let leewaySeconds: UInt64 = 60
    /// Nobody takes one back that the provider has given, so it must not be good for long.
    private static let longestTokenSeconds: UInt64 = 24 * 60 * 60

    /// What a token says that the provider has made for this cluster. Asks nobody.
    ///
    /// - Throws: `unavailable` while the key is not known that it names, and may be soon.
    func claims(of text: Substring) throws(AccessRefusal) -> ProviderClaims {
        guard let token = ProviderToken(text, from: settings.issuer) else { throw .invalid }
        guard let keys = published?.keys else { throw .unavailable }
        guard let claims = token.claims(signedWith: keys) else {
            throw !token.isKnown(among: keys) && read() != nil ? .unavailable : .invalid
        }
        try check(claims, audiences: [settings.clientID, settings.audience])
        return claims
    }

    /// What the token says with which the provider has answered a login (OpenID Connect Core 1.0 §3.1.3.7).
    func claims(ofIDToken text: String, for login: PendingLogin) async throws(ProviderTrouble) -> ProviderClaims {
        guard let token = ProviderToken(text[...], from: settings.issuer) else {
            throw ProviderTrouble("the ID token is malformed or from another issuer", refusal: .invalid)
        }
        var known = token.claims(signedWith: published?.keys ?? [])
        if known == nil, let reading = read() {
            // The key may be new.
            await reading.value
            known = token.claims(signedWith: published?.keys ?? [])
        }
        guard let claims = known else {
            throw ProviderTrouble("the ID token is not signed with a key of the identity provider", refusal: .invalid)
        }
        do throws(AccessRefusal) {
            try check(claims, audiences: [settings.clientID])
        } catch {
            throw ProviderTrouble(
                "the ID token has the wrong audience, has expired or is not valid yet", refusal: error)
        }
        let party = claims.text("azp")
        guard party == settings.clientID || party == nil && claims.audiences.count == 1,
            claims.text("nonce") == login.nonce
        else { throw ProviderTrouble("the ID token belongs to another login", refusal: .invalid) }
        return claims
    }

    private func check(_ claims: ProviderClaims, audiences: [String?]) throws(AccessRefusal) {
        let now = clock() / 1_000_000
        guard claims.issuer == settings.issuer, claims.audiences.contains(where: { audiences.contains($0) }),
            max(claims.issuedAt, claims.notBefore) <= now + Self.leewaySeconds,
            claims.expiresAt <= claims.issuedAt + Self.longestTokenSeconds
        else { throw .invalid }
        guard now < claims.expiresAt + Self.leewaySeconds else { throw .expired }
    }
}
