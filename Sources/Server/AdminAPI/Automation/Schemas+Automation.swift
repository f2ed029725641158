import APICore
import Automation
import Integrations
import JSON

extension Schemas {
    static let deliveryStatus: JSONValue = choice(Delivery.Status.allCases.map(\.rawValue))

    static let automation: [NamedSchema] = integrations + deliveries + rules

    private static let anyObject: JSONValue = ["type": "object", "additionalProperties": true]
    private static let optionalText: JSONValue = nullable(string)

    private static let integrations: [NamedSchema] = [
        ("NewIntegration", body(Integration.fields)), ("IntegrationChange", body(Integration.fields, isChange: true)),
        (
            "Integration",
            record([
                "integration_id": string, "name": string, "platform": string, "enabled": boolean,
                "status": choice(["active", "disabled", "rate_limited", "failing"]), "config": anyObject,
                "credential_names": list(of: string), "webhook_url": string, "pending_deliveries": integer,
                "team": nullable(string),
                "waits_until": nullable(time), "created_by": string, "created_at": time, "updated_at": time,
            ])
        ),
        ("IntegrationList", page("integrations", of: reference("Integration"))),
        (
            "IntegrationTest",
            record([
                "ok": boolean, "error": optionalText, "details": anything, "exchanges": list(of: reference("Exchange")),
            ])
        ),
        ("Handshake", record(["status": choice(["waiting", "received"]), "verification_token": optionalText])),
        (
            "PlatformField",
            record([
                "name": string, "type": string, "summary": string, "required": boolean, "default": anything,
                "choices": list(of: string),
            ])
        ),
        ("EventType", record(["name": string, "summary": string, "example": anyObject])),
        (
            "Platform",
            record([
                "platform": string, "title": string, "config": platformFields, "credentials": platformFields,
                "actions": list(of: record(["name": string, "summary": string, "parameters": platformFields])),
                "events": list(of: reference("EventType")),
            ])
        ),
        (
            "PlatformList",
            record(["platforms": list(of: reference("Platform")), "task_events": list(of: reference("EventType"))])
        ),
        (
            "AutomationStatus",
            record([
                "paused": boolean, "pause_reason": nullable(choice(["operator", "restore"])),
                "pending_deliveries": integer,
                "uncertain_deliveries": integer, "pending_events": integer,
            ])
        ),
    ]

    private static let platformFields: JSONValue = list(of: reference("PlatformField"))

    private static let deliveries: [NamedSchema] = [
        ("Trigger", body(Automation.triggerFields)),
        ("Resolution", object(["status": choice(["delivered", "failed"])], required: ["status"], isClosed: true)),
        (
            "Exchange",
            record([
                "time": time, "method": string, "url": string, "request_body": string, "status": nullable(integer),
                "response_body": optionalText, "error": optionalText, "duration_ms": integer,
            ])
        ),
        (
            "Delivery",
            record(
                [
                    "delivery_id": string, "integration_id": optionalText, "platform": string, "action": string,
                    "integration": optionalText,
                    "status": deliveryStatus, "source": string, "task_id": optionalText, "marker": string,
                    "attempts": integer, "result": anything, "error": optionalText, "created_at": time,
                    "updated_at": time, "next_attempt_at": nullable(time),
                ], optional: ["parameters": anyObject, "exchanges": list(of: reference("Exchange"))])
        ),
        ("DeliveryList", page("deliveries", of: reference("Delivery"))),
        ("CallbackKeys", record(["keys": list(of: string)])),
    ]

    private static let rules: [NamedSchema] = [
        ("NewRule", body(Rule.fields)), ("RuleChange", body(Rule.fields, isChange: true)),
        ("Rule", stored(Rule.fields, ["rule_id": string, "last_firing": nullable(reference("Firing"))])),
        ("RuleList", page("rules", of: reference("Rule"))),
        (
            "Firing",
            record([
                "rule_id": string, "time": time,
                "outcome": choice(["submitted", "queued", "duplicate", "loop", "failed", "sent", "unread"]),
                "task_id": optionalText, "delivery_id": optionalText, "error": optionalText,
                "delivery_status": nullable(deliveryStatus),
            ])
        ),
        (
            "InboundEvent",
            record([
                "event_id": string, "type": string, "data": anyObject, "received_at": time, "processed": boolean,
                "firings": list(of: reference("Firing")),
            ])
        ),
        ("InboundEventList", page("events", of: reference("InboundEvent"))),
        ("DryRunRequest", body(Automation.dryRunFields)),
        (
            "DryRun",
            record([
                "matches": boolean, "reason": optionalText, "context": anyObject,
                "firings": list(
                    of: record(["task": nullable(anyObject), "parameters": nullable(anyObject), "error": optionalText])),
            ])
        ),
        ("NewSchedule", body(Schedule.fields)), ("ScheduleChange", body(Schedule.fields, isChange: true)),
        (
            "Schedule",
            stored(
                Schedule.fields,
                [
                    "schedule_id": string, "next_times": list(of: time),
                    "recent_runs": list(
                        of: record(["scheduled_for": time, "task_id": optionalText, "error": optionalText])),
                    "counts": record(["fired": integer, "skipped": integer, "missed": integer, "failed": integer]),
                ])
        ),
        ("ScheduleList", page("schedules", of: reference("Schedule"))),
    ]

    private static func choice(_ words: [String]) -> JSONValue {
        ["type": "string", "enum": .array(words.map(JSONValue.string))]
    }

    /// - Parameter isChange: then no field is required.
    private static func body(_ fields: [Field], isChange: Bool = false) -> JSONValue {
        let properties = fields.map { ($0.name, $0.isRequired ? schema($0) : nullable(schema($0))) }
        return object(
            Dictionary(uniqueKeysWithValues: properties),
            required: isChange ? [] : fields.filter(\.isRequired).map(\.name),
            isClosed: true)
    }

    private static func stored(_ fields: [Field], _ others: [String: JSONValue]) -> JSONValue {
        func properties(always: Bool) -> [String: JSONValue] {
            Dictionary(
                uniqueKeysWithValues: fields.filter { ($0.isRequired || $0.defaultValue != nil) == always }.map {
                    ($0.name, schema($0))
                })
        }
        let common: [String: JSONValue] = [
            "owner": string, "paused_reason": nullable(string), "created_at": time, "updated_at": time,
        ]
        return record(
            properties(always: true).merging(others) { $1 }.merging(common) { $1 }, optional: properties(always: false))
    }

    private static func schema(_ field: Field) -> JSONValue {
        let type: JSONValue =
            switch field.kind {
            case .text, .markdown: string
            case .integer(let range): whole(Int(range.lowerBound)...Int(range.upperBound))
            case .flag: boolean
            case .choice(let words): choice(words)
            case .texts: list(of: string)
            case .object: anyObject
            case .list, .findings: list(of: anything)
            }
        return JSONValue(members: (type.objectValue ?? [:]).merging(["description": .string(field.summary)]) { $1 })
    }
}
