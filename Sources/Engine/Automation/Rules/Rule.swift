import ClusterState
package import Integrations
package import JSON

/// When an event matches, submits a task, sends a message or performs an action.
package struct Rule: Named {
    package static let fields: [Field] = [
        .uniqueName, .enabled, .team,
        Field("source", .text, "The name or ID of an integration, or `tasks`.", required: true),
        Field("events", .texts, "Event types. A type also matches its subtypes, and `*` matches all.", required: true),
        Field("filter", .object, "Paths and the conditions that their values must meet."),
        Field("task", .object, "The task to submit, as a template. Alternative to `action`."),
        Field("baseline_target", .text, "A target that is analysed first, so that the task reports only new findings."),
        Field("action", .object, "`integration`, `action` and a template of `parameters`. Alternative to `task`."),
        Field(
            "message", .object,
            "Templates of `topic`, `value`, and `task_id` or `concurrency_key`. A `task` is then submitted only if no task has that address."
        ),
        Field(
            "conversation", .object,
            "`agent`, and templates of `key` and `value`: a message to a conversation. Alternative to `task` and `action`."
        ),
        Field("dedupe_key", .text, "A template. The rule fires once for each value."),
        Field("max_per_minute", .integer(1...60_000), "Beyond this rate, events wait.", default: 600),
    ]
    static let actionFields: [Field] = [
        Field("integration", .text, "", required: true), Field("action", .text, "", required: true),
        Field("parameters", .object, ""),
    ]
    static var registry: Registry<Rule> { Registry(collection: .rule, limit: 1_000) }

    package var id: String
    package var definition: JSONValue
    /// The ID of the integration whose events it sees, or `tasks`.
    var sourceID: String
    /// The ID of the integration that performs its action.
    var integrationID: String?
    var owner: Owner
    var createdWall: Wall
    var updatedWall: Wall

    var events: [String] { definition["events"]?.texts ?? [] }
    var maxPerMinute: Int { Int(Self.fields.completing(definition)["max_per_minute"]?.integerValue ?? 1) }
    var isActive: Bool { isEnabled && owner.revocation == nil }
    var statusID: String { "rule/\(id)" }

    func sees(_ type: String) -> Bool {
        // Otherwise `task` would fire for a completed task and again for each of its findings.
        guard type != TaskEvents.finding else { return events.contains(type) }
        return events.contains { $0 == "*" || $0 == type || type.hasPrefix($0 + ".") }
    }

    /// The values that templates and filters see for an inbound event.
    static func context(type: String, data: JSONValue) -> JSONValue { ["event": data, "event_type": .string(type)] }

    /// An example context for each event type that the rule names.
    func examples(in state: ClusterState) throws(AutomationError) -> [JSONValue] {
        let platform = Integration.registry.find(sourceID, in: state)?.value.platform
        let types = platform?.connector.events ?? TaskEvents.types
        var examples: [JSONValue] = []
        for event in events {
            let isSubtype = { (type: EventType) in platform != nil && event.hasPrefix(type.name + ".") }
            var matching = types.filter {
                event == "*" || $0.name == event || $0.name.hasPrefix(event + ".") || isSubtype($0)
            }
            if matching.isEmpty { matching = types.filter { $0.name == "*" } }
            guard !matching.isEmpty else {
                throw .invalid(
                    "events", "unknown event \(event); valid events: \(types.map(\.name).joined(separator: ", "))")
            }
            examples += matching.map { type in
                let name = type.name == "*" || isSubtype(type) ? event : type.name
                return platform == nil
                    ? type.example.appending(["event_type": .string(name)])
                    : Self.context(type: name, data: type.example)
            }
        }
        guard !examples.isEmpty else { throw .invalid("events", "must name at least one event") }
        return examples
    }

    /// The definition with the integrations' current names.
    func shownDefinition(in state: ClusterState) -> JSONValue {
        func name(_ id: String) -> JSONValue { .string(Integration.registry.find(id, in: state)?.value.name ?? id) }
        let action = integrationID.flatMap { definition["action"]?.merging(["integration": name($0)]) }
        return Self.fields.completing(definition.merging(["source": name(sourceID), "action": action ?? .null]))
    }

    func json(in state: ClusterState) -> JSONValue {
        let last: Firing? = state.document(.status, statusID)?.decoded()
        return JSONValue(pairs: [("rule_id", .string(id))]).appending(owner.showing(shownDefinition(in: state)))
            .appending([
                "owner": .string(owner.name), "last_firing": last?.json(in: state) ?? .null,
                "created_at": createdWall.json, "updated_at": updatedWall.json,
            ])
    }
}
