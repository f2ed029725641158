import ClusterState
import Digests
import Synchronization

/// Access tokens: whoever has logged in shows one with each request, on any node.
extension AccessControl {
    /// A JSON Web Key Set (RFC 7517 §5) of all nodes' keys, for whoever wants to check the cluster's tokens.
    ///
    /// Everybody may ask for it, and finding the keys takes a walk past all spent tickets: it is made anew at most once
    /// in ten seconds.
    public var publicKeys: String {
        let now = clock()
        return keySet.withLock { kept -> String in
            if let kept, kept.madeAt <= now, now - kept.madeAt < Self.keySetMicroseconds { return kept.text }
            let text = currentKeySet()
            kept = (text: text, madeAt: now)
            return text
        }
    }

    private static var keySetMicroseconds: UInt64 { 10_000_000 }

    private func currentKeySet() -> String {
        let keys = log.state.credentials(tenant: tenant, owner: "").compactMap { credential -> String? in
            guard case .signingKey(let key)? = credential.record.spec.kind else { return nil }
            return key.jwk
        }
        return #"{"keys":[\#(keys.joined(separator: ","))]}"#
    }

    func principal(withToken text: Substring) throws(AccessRefusal) -> Principal {
        let state = log.state
        let claims = try accessClaims(of: text, in: state)
        var known = principal(with: claims.credential, in: state)
        if known == nil, state.revision.rawValue < claims.revision {
            // This node has not heard of the login yet, and so of nothing that speaks against it.
            known = principal(named: claims.user, by: .login(id: claims.credential), in: state)
        }
        guard var caller = known, caller.name == claims.user else { throw .invalid }
        caller.expiresAt = (claims.expiresAt + configuration.clockLeewaySeconds) * 1_000_000
        return caller
    }

    private func accessClaims(of text: Substring, in state: ClusterState) throws(AccessRefusal) -> TokenClaims {
        let digest = Digest.sha256(Array(text.utf8))
        if let known = verifiedTokens.token(withDigest: digest), publicKey(known.keyID, in: state) != nil {
            try checkTime(of: known.claims)
            return known.claims
        }
        let token = try verifiedToken(text, for: .access, in: state)
        verifiedTokens.keep(token, withDigest: digest)
        return token.claims
    }

    /// - Throws: `invalid` for what no node of this cluster made for this purpose, `expired`.
    func verifiedToken(
        _ text: Substring, for purpose: TokenPurpose, in state: ClusterState
    ) throws(AccessRefusal) -> VerifiedTokens.Token {
        guard let token = SignedToken(text, for: purpose), let jwk = publicKey(token.keyID, in: state),
            let key = VerificationKey(jwk: jwk), let claims = token.claims(signedWith: key),
            claims.issuer == configuration.issuer, claims.audience == configuration.audience
        else { throw .invalid }
        try checkTime(of: claims)
        return VerifiedTokens.Token(keyID: token.keyID, claims: claims)
    }

    /// The key that a token names, as long as the cluster trusts it.
    private func publicKey(_ id: String, in state: ClusterState) -> String? {
        guard case .signingKey(let key)? = state.credential(tenant: tenant, id: id)?.record.spec.kind else {
            return nil
        }
        return key.jwk
    }

    private func checkTime(of claims: TokenClaims) throws(AccessRefusal) {
        let now = clock() / 1_000_000
        let leeway = configuration.clockLeewaySeconds
        guard claims.issuedAt <= now + leeway, claims.issuedAt <= claims.expiresAt,
            claims.expiresAt - claims.issuedAt <= AccessConfiguration.longestTokenSeconds
        else { throw .invalid }
        guard now < claims.expiresAt + leeway else { throw .expired }
    }

    func claims(
        for user: String, with credential: String, seconds: UInt64, callerExpiresAt: UInt64? = nil
    ) -> TokenClaims {
        let now = clock() / 1_000_000
        return TokenClaims(
            issuer: configuration.issuer, audience: configuration.audience, user: user, credential: credential,
            id: Base62.random(length: 22), issuedAt: now,
            expiresAt: now + min(seconds, AccessConfiguration.longestTokenSeconds),
            revision: log.state.revision.rawValue, callerExpiresAt: callerExpiresAt)
    }
}
