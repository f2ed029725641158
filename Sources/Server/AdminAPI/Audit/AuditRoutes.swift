package import APICore
import Access
import ClusterState
import HTTPTypes
import JSON
import Telemetry

/// Lists and verifies the audit chain.
package struct AuditRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let auditStore: (any AuditStore)?
    let brokenChains: Counter

    package init(_ context: APIContext, auditStore: (any AuditStore)?) {
        self.context = context
        self.auditStore = auditStore
        brokenChains = context.registry.counter(
            "amas_audit_verify_failures_total", help: "Audit verifications that found the chain broken.")
    }

    package var schemas: [NamedSchema] { Schemas.audit }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/audit", access: .needs(.readAudit), operation: "list_audit",
                summary: "List audit events (logins, denials, writes, administration), newest first.",
                query: Self.auditParameters,
                responses: [.init(200, "One page of results.", schema: "AuditList")], handler: listAudit),
            Route(
                method: .get, path: "/api/v1/audit/verify", access: .needs(.readAudit), operation: "verify_audit",
                summary: "Verify the audit chain and report the first modified record.",
                query: Self.verificationParameters,
                responses: [
                    .init(200, "The verification result.", schema: "AuditVerdict"),
                    .init(
                        409, "PostgreSQL is not configured on this node, or does not have the record yet.",
                        schema: "Problem"),
                ], handler: verifyAudit),
        ]
    }
}

extension Schemas {
    static let auditResult = word(AuditRoutes.auditResults.map(\.name))

    static let audit: [NamedSchema] = [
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
                        SHA-256 of the previous hash and the record's line: its members up to `details`, in this order \
                        and without white space.
                        """,
                    ],
                ], required: ["number", "actor", "action", "result", "hash"])
        ),
        (
            "AuditList",
            object(
                [
                    "records": list(of: reference("AuditRecord")),
                    "total": [
                        "type": "integer",
                        "description": "Number of records in the whole chain, regardless of filters.",
                    ],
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
