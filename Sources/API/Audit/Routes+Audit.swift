import Access
import ClusterState
import HTTPTypes
import JSON

extension Handlers {
    /// What everybody did.
    var audit: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/audit", access: .needs(.readAudit), operation: "list_audit",
                summary: "Logins, refusals, writes and administration, newest first.", query: Self.auditParameters,
                responses: [.init(200, "A page.", schema: "AuditList")], handler: listAudit),
            Route(
                method: .get, path: "/api/v1/audit/verify", access: .needs(.readAudit), operation: "verify_audit",
                summary: "Reads the chain, and names the first record that somebody has changed.",
                query: Self.verificationParameters,
                responses: [
                    .init(200, "What came of it.", schema: "AuditVerdict"),
                    .init(409, "The node has no PostgreSQL, or the chain no such record yet.", schema: "Problem"),
                ], handler: verifyAudit),
        ]
    }
}

extension Schemas {
    static let auditResult = word(Handlers.auditResults.map(\.name))

    static let audit: [(name: String, schema: JSONValue)] = [
        (
            "AuditRecord",
            object(
                [
                    "number": integer, "time_us": integer, "revision": integer, "tenant": string, "actor": string,
                    "action": string, "resource": string, "result": auditResult, "count": integer, "address": string,
                    "request_id": string, "details": string, "occurred_at": time,
                    "hash": [
                        "type": "string",
                        "description": """
                        SHA-256 of the hash before and the record's line: its members up to `details`, in this \
                        order and without white space.
                        """,
                    ],
                ], required: ["number", "actor", "action", "result", "hash"])
        ),
        (
            "AuditList",
            object(
                [
                    "records": list(of: reference("AuditRecord")),
                    "total": ["type": "integer", "description": "Of the whole chain, whatever was asked for."],
                    "next_cursor": nullable(string), "partial": boolean,
                ], required: ["records", "total", "next_cursor"])
        ),
        (
            "AuditVerdict",
            object(
                [
                    "sound": boolean, "sound_records": integer, "checkpoints": integer,
                    "first_broken": nullable(integer), "next_present": nullable(integer), "reason": nullable(string),
                    "detail": nullable(string),
                ], required: ["sound", "sound_records", "first_broken"])
        ),
    ]
}
