import APICore
import Access
import ClusterState
import HTTPTypes
import Orchestration
import TextEncoding

extension AccountRoutes {
    private static let cookieName = "amas_login"
    /// Precedes the ticket in the cookie if the dashboard started the login.
    private static let dashboardPrefix = "dashboard:"

    /// `GET /api/v1/auth/oidc/login`
    func beginProviderLogin(_ call: Call) async throws(Problem) -> Answer {
        let prefix = try call.flag("dashboard") ? Self.dashboardPrefix : ""
        let login: ProviderLogin
        do throws(AccessFailure) {
            login = try await accounts.beginProviderLogin()
        } catch {
            throw Problem(error)
        }
        var answer = Answer.redirect(to: login.url)
        answer.headers[.setCookie] = Self.cookie(
            prefix + login.ticket, seconds: login.lifetimeSeconds, isSecure: accounts.providerRedirectsToTLS)
        return answer
    }

    /// `GET /api/v1/auth/oidc/callback`: redirects only to the dashboard, whatever the query says.
    func finishProviderLogin(_ call: Call) async throws(Problem) -> Answer {
        let cookie = call.cookie(Self.cookieName)
        var answer: Answer
        if let cookie, cookie.hasPrefix(Self.dashboardPrefix) {
            answer = await returnToDashboard(call, ticket: String(cookie.dropFirst(Self.dashboardPrefix.count)))
        } else {
            let tokens = try await providerTokens(call, ticket: cookie)
            answer = call.accepts("text/html") ? page(for: tokens) : self.answer(tokens)
        }
        answer.headers.append(HTTPField(name: .setCookie, value: Self.cookie("", seconds: 0, isSecure: false)))
        return answer
    }

    private func returnToDashboard(_ call: Call, ticket: String) async -> Answer {
        do throws(Problem) {
            let tokens = try await providerTokens(call, ticket: ticket)
            let cookie = SessionCookie(clusterID: cluster.state.clusterID, isSecure: accounts.providerRedirectsToTLS)
            var answer = Answer.redirect(to: "\(DashboardFiles.path)login")
            answer.headers[.setCookie] = cookie.storing(tokens.refreshToken, seconds: accounts.idleLoginSeconds)
            return answer
        } catch {
            return .redirect(to: "\(DashboardFiles.path)login?oidc_error=\(error.code.rawValue)")
        }
    }

    private func providerTokens(_ call: Call, ticket: String?) async throws(Problem) -> TokenPair {
        guard let code = call.query["code"], let state = call.query["state"], let ticket else {
            let isRefused = call.query["error"] != nil
            throw isRefused
                ? Problem(.unauthenticated, "the identity provider did not authenticate the user")
                : Problem(.badRequest, "log in at \(Self.providerPath)/login")
        }
        do throws(AccessFailure) {
            return try await accounts.finishProviderLogin(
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
