import Egress
import FoundationEssentials
import Logging
import TextEncoding

extension IdentityProvider {
    private struct TokenAnswer: Decodable {
        var idToken: String?
        /// RFC 6749 §5.2.
        var error: String?

        private enum CodingKeys: String, CodingKey {
            case idToken = "id_token"
            case error
        }
    }

    /// Where the browser of somebody goes who wants to log in (OpenID Connect Core 1.0 §3.1.2.1).
    func address(for login: PendingLogin) async throws(AccessFailure) -> String {
        let endpoint = try await metadata().authorizationEndpoint
        let scopes = ["openid"] + settings.scopes.filter { $0 != "openid" }
        let query = PercentEncoding.form([
            ("response_type", "code"), ("client_id", settings.clientID), ("redirect_uri", settings.redirectURL),
            ("scope", scopes.joined(separator: " ")), ("state", login.state), ("nonce", login.nonce),
            ("code_challenge", login.challenge), ("code_challenge_method", "S256"),
        ])
        return endpoint + (endpoint.contains("?") ? "&" : "?") + query
    }

    /// The user with whom the provider has sent the browser back.
    ///
    /// - Throws: `refused`: `invalid` for a code that the provider does not take, `unavailable` if it does not answer.
    func identity(for code: String, of login: PendingLogin) async throws(AccessFailure) -> ExternalIdentity {
        let metadata = try await metadata()
        do throws(ProviderTrouble) {
            let token = try await idToken(for: code, of: login, metadata)
            let claims = try await claims(ofIDToken: token, for: login)
            var identity = ExternalIdentity(
                issuer: claims.issuer, subject: claims.subject,
                preferredName: claims.text("preferred_username") ?? claims.text("email") ?? claims.subject,
                displayName: claims.text("name") ?? "", email: claims.text("email") ?? "",
                roles: settings.roles(of: claims))
            let isOmitted = settings.rolesClaim.map(claims.omits) ?? false
            identity.decidesRoles = settings.rolesClaim != nil && !isOmitted
            identity.teams = isOmitted ? nil : settings.teams(of: claims)
            if isOmitted {
                logger.warning(
                    "the identity provider left the groups out of a token; the user's roles are not updated",
                    metadata: ["subject": "\(claims.subject)"])
            }
            return identity
        } catch {
            logger.notice("identity provider login failed", metadata: ["reason": "\(error)"])
            throw .refused(error.refusal)
        }
    }

    private func metadata() async throws(AccessFailure) -> ProviderDocuments.Metadata {
        if published == nil { await read()?.value }
        guard let published else { throw .refused(.unavailable) }
        return published.documents.metadata
    }

    private func idToken(
        for code: String, of login: PendingLogin, _ metadata: ProviderDocuments.Metadata
    ) async throws(ProviderTrouble) -> String {
        var request = request(.post, try url(metadata.tokenEndpoint))
        var form = [
            (name: "grant_type", value: "authorization_code"), (name: "code", value: code),
            (name: "redirect_uri", value: settings.redirectURL), (name: "code_verifier", value: login.verifier),
        ]
        let secret = settings.clientSecret
        if let secret, metadata.clientAuthentication?.contains("client_secret_basic") ?? true {
            let pair = "\(PercentEncoding.encode(settings.clientID)):\(PercentEncoding.encode(secret.reveal()))"
            let credentials = Secret(Data(pair.utf8).base64EncodedString())
            request.headers.append(HTTPHeader("Authorization", prefix: "Basic ", secret: credentials))
        } else {
            form.append((name: "client_id", value: settings.clientID))
            if let secret { form.append((name: "client_secret", value: secret.reveal())) }
        }
        request.headers.append(HTTPHeader("Content-Type", "application/x-www-form-urlencoded"))
        request.body = Array(PercentEncoding.form(form).utf8)
        let reply = try await answer(to: request)
        let content = try? JSONDecoder().decode(TokenAnswer.self, from: Data(reply.body))
        if reply.status == 200, let token = content?.idToken { return token }
        let reason = (content?.error ?? "no reason given").cut(toBytes: 64)
        // The code is too old, was used, or is another login's.
        throw ProviderTrouble(
            "no ID token returned: status \(reply.status), \(reason)",
            refusal: reason == "invalid_grant" ? .invalid : .unavailable)
    }
}
