import APICore
import Access
import HTTPTypes

extension AccountRoutes {
    /// None without an identity provider.
    var providerLogins: [Route] {
        guard accounts.hasIdentityProvider else { return [] }
        return [
            Route(
                method: .get, path: "\(Self.providerPath)/login", access: .open,
                traits: .login, operation: "begin_oidc_login",
                summary: "Start an OIDC login: redirect the browser to the identity provider.",
                query: [.init("dashboard", "End the login with a session cookie, at the dashboard.", Schemas.boolean)],
                responses: [.init(302, "Redirect to the identity provider.")], handler: beginProviderLogin),
            Route(
                method: .get, path: "\(Self.providerPath)/callback", access: .open,
                traits: .login, takesOtherQuery: true, operation: "finish_oidc_login", auditAction: "auth.login",
                summary: "Complete an OIDC login. Returns tokens to programs and an HTML page to browsers.",
                query: [
                    .init("code", "Single-use authorization code from the identity provider.", Schemas.string),
                    .init("state", "State value of the authorization request.", Schemas.string),
                    .init("iss", "Issuer identifier of the identity provider (RFC 9207).", Schemas.string),
                    .init("error", "Error code from the identity provider if authentication failed.", Schemas.string),
                ],
                responses: [
                    .init(200, "An access token and a refresh token.", schema: "Tokens"),
                    .init(302, "Redirect to the dashboard, if it started the login."),
                    .init(401, "Authentication failed.", schema: "Problem"),
                    .init(409, "The user cannot be created, or cannot be created yet.", schema: "Problem"),
                ], handler: finishProviderLogin),
        ]
    }

    static let providerPath = "/api/v1/auth/oidc"
}
