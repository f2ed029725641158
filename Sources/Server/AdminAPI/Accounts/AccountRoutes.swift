package import APICore
import APISupport
package import Access
import HTTPTypes

/// Logins, API keys, users and roles.
package struct AccountRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let accounts: AccessControl

    package init(_ context: APIContext, accounts: AccessControl) {
        self.context = context
        self.accounts = accounts
    }

    package var routes: [Route] { logins + users }
    package var schemas: [NamedSchema] { Schemas.accounts }

    /// How people and programs show who they are.
    var logins: [Route] {
        let path = "/api/v1/auth"
        let refused = Route.Response(401, "Authentication failed.", schema: "Problem")
        return [
            Route(
                method: .post, path: "\(path)/login", access: .open,
                traits: .login, operation: "log_in", auditAction: "auth.login",
                summary: "Log in with a user name and password.", body: .json(schema: "Login", isOptional: false),
                responses: [.init(200, "An access token and a refresh token.", schema: "Tokens"), refused],
                handler: logIn),
            Route(
                method: .post, path: "\(path)/refresh", access: .open,
                traits: .confidential, operation: "refresh_login",
                summary: "Exchange a single-use refresh token for new tokens.",
                body: .json(schema: "TokenRefresh", isOptional: false),
                responses: [.init(200, "The new tokens.", schema: "Tokens"), refused], handler: refreshLogin),
            Route(
                method: .post, path: "\(path)/logout", access: .needs(.useAccount),
                traits: .confidential, operation: "log_out", auditAction: "auth.logout",
                summary: "Revoke this login, or all of the caller's logins, and close their WebSockets.",
                body: .json(schema: "Logout", isOptional: true),
                responses: [.init(204, "Logged out.")], handler: logOut),
            Route(
                method: .get, path: "\(path)/me", access: .needs(.useAccount),
                traits: .confidential, operation: "read_account",
                summary: "Get the caller's identity and permissions.", query: [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "The caller.", schema: "Account")], handler: readAccount),
            Route(
                method: .patch, path: "\(path)/me", access: .needs(.useAccount),
                traits: .confidential, operation: "change_account",
                summary: "Change the caller's password and revoke the logins that used the old one.",
                body: .json(schema: "PasswordChange", isOptional: false),
                responses: [.init(204, "Password changed.")], handler: changeAccount),
            Route(
                method: .post, path: "\(path)/ws-ticket", access: .needsOne(of: Permission.forEvents),
                traits: .confidential, operation: "create_ticket",
                summary: "Create a single-use WebSocket ticket (?ticket=…), valid for 30 seconds on any node.",
                body: .json(schema: "Nothing", isOptional: true),
                responses: [.init(201, "The ticket.", schema: "Ticket")], handler: createTicket),
            Route(
                method: .get, path: "/.well-known/jwks.json", access: .open, operation: "read_key_set",
                summary: "Get the public keys that verify access tokens (RFC 7517).",
                responses: [.init(200, "The public keys of all nodes.", schema: "KeySet")], handler: readKeySet),
        ] + providerLogins + keys
    }

    private var keys: [Route] {
        let path = "/api/v1/auth/api-keys"
        return [
            Route(
                method: .get, path: path, access: .needs(.useAccount),
                traits: .confidential, operation: "list_api_keys",
                summary: "List the caller's API keys, without their secrets.",
                query: PageRequest.parameters + [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "One page of results.", schema: "APIKeyList")],
                handler: listKeys),
            Route(
                method: .post, path: path, access: .needs(.useAccount),
                traits: .confidential, operation: "create_api_key",
                summary: "Create an API key with all or some of the caller's permissions.",
                headers: ["Idempotency-Key"],
                body: .json(schema: "NewAPIKey", isOptional: false),
                responses: [
                    .init(201, "The API key. Its secret is returned only once.", schema: "CreatedAPIKey"),
                    Self.loginTooOld,
                    .init(409, "The caller has reached the limit of API keys.", schema: "Problem"),
                ], handler: createKey),
            Route(
                method: .delete, path: "\(path)/{key_id}", access: .needs(.useAccount),
                traits: .confidential, operation: "delete_api_key",
                summary: "Revoke one of the caller's API keys on all nodes, and stop what it has started.",
                query: [Self.successor],
                responses: [.init(204, "Deleted."), Self.badSuccessor], handler: deleteKey),
        ]
    }

    private static let successor = QueryParameter(
        "successor", "Another key of the same user, which keeps this key's tasks, schedules, rules and secrets.", Schemas.filled)

    private static let badSuccessor = Route.Response(
        422, "The successor is not another key of this user, or has fewer permissions.", schema: "Problem")

    private static let loginTooOld = Route.Response(
        401, "Authentication failed, or the operation requires a more recent login.", schema: "Problem")

    var users: [Route] {
        let (list, one) = ("/api/v1/users", "/api/v1/users/{name}")
        let user = { (status: Int, text: String) in Route.Response(status, text, schema: "User") }
        let conflict = Route.Response(409, "No other user has the admin role.", schema: "Problem")
        return [
            Route(
                method: .get, path: list, access: .needs(.readUsers), operation: "list_users",
                summary: "List users.", query: PageRequest.parameters + [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "One page of results.", schema: "UserList")],
                handler: listUsers),
            Route(
                method: .post, path: list, access: .needs(.changeUsers), operation: "create_user",
                summary: "Create a user. A user without a password can log in only through an identity provider.",
                headers: ["Idempotency-Key"], body: .json(schema: "NewUser", isOptional: false),
                responses: [
                    user(201, "The user."), Self.loginTooOld,
                    .init(409, "The name belongs to an existing or deleted user.", schema: "Problem"),
                ], handler: createUser),
            Route(
                method: .get, path: one, access: .needs(.readUsers), operation: "read_user", summary: "Get a user.",
                query: [.consistency], headers: ["X-Amas-Index", "If-None-Match"],
                responses: [user(200, "The user.")], handler: readUser),
            Route(
                method: .patch, path: one, access: .needs(.changeUsers), operation: "change_user",
                summary: "Update the given fields of a user. Removed permissions take effect at once on all nodes.",
                headers: ["If-Match"], body: .json(schema: "UserChange", isOptional: false),
                responses: [user(200, "The updated user."), Self.loginTooOld, conflict], handler: changeUser),
            Route(
                method: .delete, path: one, access: .needs(.changeUsers), operation: "delete_user",
                summary: "Delete a user and revoke all access. The name cannot be reused.", headers: ["If-Match"],
                responses: [.init(204, "Deleted."), conflict], handler: deleteUser),
            Route(
                method: .get, path: "\(one)/api-keys", access: .needs(.readUsers), operation: "list_user_api_keys",
                summary: "List a user's API keys, without their secrets.",
                query: PageRequest.parameters + [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "One page of results.", schema: "APIKeyList")],
                handler: listKeysOfUser),
            Route(
                method: .delete, path: "\(one)/api-keys/{key_id}", access: .needs(.changeUsers),
                operation: "delete_user_api_key",
                summary: "Revoke a user's API key on all nodes. The key ID is the second part of the key.",
                query: [Self.successor],
                responses: [.init(204, "Deleted."), Self.badSuccessor], handler: deleteKeyOfUser),
            Route(
                method: .get, path: "/api/v1/roles", access: .needs(.useAccount), operation: "list_roles",
                summary: "List the roles and their permissions.",
                responses: [.init(200, "All roles.", schema: "RoleList")], handler: listRoles),
        ]
    }
}
