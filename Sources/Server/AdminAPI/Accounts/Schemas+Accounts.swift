import APICore
import APISupport
import Access
import ClusterState
import JSON
import Workers

extension Schemas {
    static let accounts: [NamedSchema] = [
        ("Account", account),
        ("APIKey", object(apiKeyFields, required: ["key_id", "title", "scopes"])),
        ("APIKeyList", page("api_keys", of: "APIKey")),
        (
            "CreatedAPIKey",
            object(
                apiKeyFields.merging(["key": createdKey]) { $1 }, required: ["key", "key_id", "title", "scopes"])
        ),
        ("KeySet", object(["keys": list(of: ["type": "object"])], required: ["keys"])),
        (
            "Login",
            object(
                ["name": text(1...limits.userNameBytes), "password": oldPassword], required: ["name", "password"],
                isClosed: true)
        ),
        ("Logout", object(["everywhere": ["type": "boolean", "default": false]], isClosed: true)),
        (
            "NewAPIKey",
            object(
                [
                    "title": text(1...limits.keyTitleBytes),
                    "scopes": [
                        "type": "array", "items": word(Permission.allCases.map(\.rawValue)), "uniqueItems": true,
                        "description": "Permissions of the key. Default: all permissions of its owner.",
                    ],
                    "team": teamName,
                    "queues": [
                        "type": "array", "items": text(matching: "^(\\*|\(QueueName.pattern))$", example: "billing"),
                        "minItems": 1, "maxItems": .integer(Int64(QueueName.limit)),
                        "description":
                            "Makes it a worker key for these queues, or * for all: it has queue:work and the given scopes.",
                    ],
                    "lifetime_seconds": whole(1...Int(limits.keyLifetimeSeconds)),
                ], required: ["title"], isClosed: true)
        ),
        (
            "NewUser",
            object(
                userFields.merging([
                    "name": ["type": "string", "pattern": "^[a-z0-9._+@-]+$", "minLength": 1, "maxLength": 64]
                ]) { $1 }, required: ["name", "roles"], isClosed: true)
        ),
        (
            "PasswordChange",
            object(
                ["old_password": oldPassword, "password": newPassword], required: ["old_password", "password"],
                isClosed: true)
        ),
        ("Role", record(["role": string, "permissions": list(of: string), "reaches_all_tasks": boolean])),
        ("RoleList", page("roles", of: "Role")),
        ("Ticket", object(["ticket": string], required: ["ticket"])),
        (
            "TokenRefresh",
            object(["refresh_token": text(1...limits.tokenBytes)], required: ["refresh_token"], isClosed: true)
        ),
        (
            "Tokens",
            object(
                [
                    "access_token": string, "token_type": string, "expires_in": integer, "refresh_token": string,
                    "user": reference("User"),
                ], required: ["access_token", "token_type", "expires_in", "refresh_token", "user"])
        ),
        ("User", user), ("UserChange", object(userFields, isClosed: true)), ("UserList", page("users", of: "User")),
    ]

    private static let roles: JSONValue = [
        "type": "array", "items": word(Role.allCases.map(\.rawValue)), "uniqueItems": true,
    ]

    private static let userFields: [String: JSONValue] = [
        "display_name": text(0...limits.displayNameBytes), "email": text(0...limits.emailBytes), "roles": roles,
        "password": newPassword, "disabled": boolean,
        "teams": ["type": "array", "items": teamName, "maxItems": .integer(Int64(Limits.version1.teamsPerUser))],
    ]

    private static let oldPassword = text(1...limits.passwordBytes)
    private static let newPassword = text(AccessConfiguration.passwordCharacters)

    private static let user = object(
        [
            "name": string, "display_name": string, "email": nullable(string), "roles": list(of: string),
            "teams": list(of: string), "group_teams": list(of: string),
            "disabled": boolean, "has_password": boolean, "identity_provider": nullable(string), "created_by": string,
            "created_at": time, "updated_by": string, "updated_at": time, "revision": integer,
        ], required: ["name", "roles", "disabled", "revision"])

    private static let account = object(
        [
            "name": string,
            "credential": object(
                ["kind": word(["operator_key", "login", "api_key", "identity_provider"]), "id": string],
                required: ["kind"]),
            "expires_at": nullable(time), "permissions": list(of: string), "reaches_all_tasks": boolean,
            "teams": list(of: string), "reaches_all_teams": boolean, "user": nullable(reference("User")),
        ], required: ["name", "credential", "permissions", "user"])

    private static let createdKey: JSONValue = [
        "type": ["string", "null"],
        "description":
            "Null if an earlier request with this Idempotency-Key created the key: the secret is returned only once.",
    ]

    private static let apiKeyFields: [String: JSONValue] = [
        "key_id": string, "title": string, "scopes": list(of: string), "queues": list(of: string), "created_at": time,
        "expires_at": nullable(time), "last_used_at": nullable(time), "team": nullable(string),
    ]
}
