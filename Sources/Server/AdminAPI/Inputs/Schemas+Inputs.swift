import APICore
import AgentRuntime
import AnalysisKit
import ClusterState
import JSON

extension Schemas {
    static let uploads: [NamedSchema] = [
        (
            "Upload",
            record([
                "upload_id": string, "name": string, "bytes": integer, "sha256": string, "created_at": time,
                "expires_at": time,
            ])
        ),
        (
            "UploadList",
            page(
                "uploads", of: reference("Upload"),
                ["used_bytes": integer, "quota_bytes": integer, "max_upload_bytes": integer])
        ),
    ]

    static let secrets: [NamedSchema] = [
        (
            "Secret",
            record([
                "name": string, "host": string, "username": string, "owner": string, "users": list(of: string),
                "key_id": string, "revoked_reason": nullable(string), "updated_at": time,
            ])
        ),
        ("SecretList", page("secrets", of: reference("Secret"))),
        ("SecretChange", object(secretFields, required: ["value", "host"], isClosed: true)),
        (
            "NewSecret",
            object(
                secretFields.merging(["name": text(matching: SecretRoutes.namePattern, example: "github")]) { $1 },
                required: ["name", "value", "host"], isClosed: true)
        ),
    ]

    private static let secretFields: [String: JSONValue] = [
        "value": text(1...limits.secretBytes),
        "host": [
            "type": "string", "minLength": 1, "maxLength": 255, "examples": ["github.com"],
            "description": "The only server that receives the value: HOST[:PORT] for HTTPS, or http://HOST[:PORT].",
        ],
        "username": text(0...Limits.version1.principalBytes),
        "users": [
            "type": "array", "items": text(1...limits.userNameBytes),
            "maxItems": .integer(Int64(Limits.version1.secretUsers)),
            "description": "Who may use it besides its owner; * for all users.",
        ],
    ]
}
