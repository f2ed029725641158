import Access
import ClusterState
import HTTPTypes
import TextEncoding

extension Handlers {
    private static let cookieName = "amas_login"

    /// `GET /api/v1/auth/oidc/login`
    func beginProviderLogin(_ call: Call) async throws(Problem) -> Answer {
        let login: ProviderLogin
        do throws(AccessFailure) {
            login = try await accounts.beginProviderLogin()
        } catch {
            throw Problem(error)
        }
        var answer = Answer(status: 302)
        answer.headers[.location] = login.url
        answer.headers[.setCookie] = Self.cookie(
            login.ticket, seconds: login.lifetimeSeconds, isSecure: login.isSecure)
        return answer
    }

    /// `GET /api/v1/auth/oidc/callback`: sends nobody anywhere, whatever the query says.
    func finishProviderLogin(_ call: Call) async throws(Problem) -> Answer {
        guard let code = call.query["code"], let state = call.query["state"],
            let ticket = call.cookie(Self.cookieName)
        else {
            let isRefused = call.query["error"] != nil
            throw isRefused
                ? Problem(.unauthenticated, "the identity provider did not authenticate the user")
                : Problem(.badRequest, "log in at \(Self.providerPath)/login")
        }
        let tokens: TokenPair
        do throws(AccessFailure) {
            tokens = try await accounts.finishProviderLogin(
                ProviderAnswer(code: code, state: state, issuer: call.query["iss"]), ticket: ticket, from: call.origin)
        } catch {
            if case .refused = error { note(.refused, "", call) }
            var problem = Problem(error)
            if case .refused(.invalid) = error {
                problem.detail =
                    "the login expired or belongs to another browser; start again at \(Self.providerPath)/login"
            }
            throw problem
        }
        var answer = call.accepts("text/html") ? page(for: tokens) : answer(tokens)
        answer.headers[.setCookie] = Self.cookie("", seconds: 0, isSecure: false)
        return answer
    }

    /// Lax, because it is the identity provider that sends the browser back.
    private static func cookie(_ value: String, seconds: UInt64, isSecure: Bool) -> String {
        "\(cookieName)=\(value); Path=\(providerPath); Max-Age=\(seconds); HttpOnly; SameSite=Lax"
            + (isSecure ? "; Secure" : "")
    }

    /// Names and tokens have no character that means anything to a browser.
    private func page(for tokens: TokenPair) -> Answer {
        secret(
            .page(
                """
                <!doctype html>
                <html lang="en"><head><meta charset="utf-8"><title>AMAS</title>
                <meta name="viewport" content="width=device-width"></head><body>
                <h1>Logged in as \(tokens.user.name)</h1>
                <p>This access token is valid for \(tokens.expiresInSeconds / 60) minutes. Keep it secret. Set
                <code>AMAS_TOKEN</code> to it and run <code>amas keys create NAME</code> to create an API key.</p>
                <pre>\(tokens.accessToken)</pre>
                </body></html>
                """))
    }
}

extension Call {
    /// Nil for one that the browser has not sent.
    fileprivate func cookie(_ name: String) -> String? {
        for pair in (header(.cookie) ?? "").split(separator: ";") {
            let parts = pair.split(separator: "=", maxSplits: 1)
            if parts.count == 2, parts[0].trimmed == name { return parts[1].trimmed }
        }
        return nil
    }
}
