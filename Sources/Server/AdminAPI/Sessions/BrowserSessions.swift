package import APICore
package import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration

/// Logins of browsers. The page holds a short-lived access token in memory; the refresh token stays in a cookie.
package struct BrowserSessions: RouteGroup {
    let cluster: any ClusterService
    let accounts: AccessControl
    let trail: AuditTrail
    let origins: CrossOrigin
    let limits: APILimits
    /// Whether the node itself terminates TLS.
    let hasTLS: Bool

    package init(_ context: APIContext, accounts: AccessControl) {
        self.accounts = accounts
        cluster = context.cluster
        trail = context.trail
        origins = context.origins
        limits = context.configuration.limits
        hasTLS = context.configuration.tls != nil
    }

    package var schemas: [NamedSchema] { Schemas.sessions }

    package var routes: [Route] {
        let path = SessionCookie.path
        let session = Route.Response(200, "An access token. The cookie holds the refresh token.", schema: "Session")
        let refused = Route.Response(401, "Authentication failed.", schema: "Problem")
        let otherOrigin = Route.Response(403, "The Origin header is missing or names another site.", schema: "Problem")
        return [
            Route(
                method: .get, path: "/api/v1/auth/methods", access: .open,
                traits: .confidential, operation: "read_login_methods",
                summary: "Get the ways to log in to this cluster.",
                responses: [.init(200, "The login methods.", schema: "LoginMethods")], handler: readMethods),
            Route(
                method: .post, path: path, access: .open,
                traits: .login, operation: "create_session", auditAction: "auth.login",
                summary: "Log a browser in with a user name and password.",
                body: .json(schema: "Login", isOptional: false),
                responses: [session, refused, otherOrigin], handler: create),
            Route(
                method: .delete, path: path, access: .open,
                traits: .confidential, operation: "delete_session",
                summary: "Revoke the login of the session cookie, and delete the cookie.",
                responses: [.init(204, "Logged out."), otherOrigin], handler: delete),
            Route(
                method: .post, path: "\(path)/refresh", access: .open,
                traits: .confidential, operation: "refresh_session",
                summary: "Exchange the session cookie for an access token and a new cookie.",
                body: .json(schema: "Nothing", isOptional: true),
                responses: [session, .init(204, "The browser has no session cookie."), refused, otherOrigin],
                handler: refresh),
        ]
    }

    private func readMethods(_ call: Call) async throws(Problem) -> Answer {
        .json { $0.field("oidc", accounts.hasIdentityProvider) }
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        let cookie = try cookie(for: call)
        return answer(try await accounts.logIn(call, limits), cookie)
    }

    private func refresh(_ call: Call) async throws(Problem) -> Answer {
        let cookie = try cookie(for: call)
        _ = try BodyFields(of: call, known: [], limits)
        guard let token = cookie.refreshToken(in: call) else { return Answer(status: 204) }
        do throws(AccessFailure) {
            return answer(try await accounts.refresh(token, from: call.origin), cookie)
        } catch {
            var problem = Problem(error)
            if case .refused(.invalid) = error {
                var act = call.act()
                act.resultCode = .refused
                trail.note(act, tenant: call.tenant)
                problem.detail = "the login has expired or was revoked"
                problem.headers[.setCookie] = cookie.deletion
            }
            throw problem
        }
    }

    /// The cookie is deleted even if the revocation cannot commit: the browser must not log in again by itself.
    private func delete(_ call: Call) async throws(Problem) -> Answer {
        let cookie = try cookie(for: call)
        do throws(AccessFailure) {
            if let token = cookie.refreshToken(in: call) { try await accounts.logOut(token, from: call.origin) }
        } catch {
            var problem = Problem(error)
            problem.headers[.setCookie] = cookie.deletion
            throw problem
        }
        var answer = Answer(status: 204)
        answer.headers[.setCookie] = cookie.deletion
        return answer
    }

    /// SameSite does not keep out other ports and subdomains, so the origin is checked as well.
    private func cookie(for call: Call) throws(Problem) -> SessionCookie {
        guard let origin = call.header(.origin), origins.mayConnect(origin: origin, host: call.head.authority) else {
            throw Problem(
                .forbidden,
                "the Origin header must name this host or one of http.allowed_origins; programs use /api/v1/auth/login")
        }
        // The cookie's name depends on the state.
        guard cluster.hasRecovered else { throw Problem(.notReady, "the log is being replayed") }
        // An https origin on a plaintext listener means that a proxy terminates TLS.
        return SessionCookie(clusterID: cluster.state.clusterID, isSecure: hasTLS || origin.hasPrefix("https:"))
    }

    private func answer(_ tokens: TokenPair, _ cookie: SessionCookie) -> Answer {
        var answer = Answer.json { json in
            json.field("access_token", tokens.accessToken)
            json.field("token_type", "Bearer")
            json.field("expires_in", tokens.expiresInSeconds)
            json.field("user", object: tokens.user.write)
        }
        answer.headers[.setCookie] = cookie.storing(tokens.refreshToken, seconds: accounts.idleLoginSeconds)
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}

extension Schemas {
    static let sessions: [NamedSchema] = [
        ("LoginMethods", record(["oidc": boolean])),
        (
            "Session",
            record(["access_token": string, "token_type": string, "expires_in": integer, "user": reference("User")])
        ),
    ]
}
