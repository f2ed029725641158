import Access
import ClusterState
import Integrations
import JSON
import SwiftProtobuf

/// The message that a rule sends to a conversation. An event fills in the key, the value and the customer, and nothing else.
struct ConversationTemplate {
    private static let templated = ["key", "value", "customer"]

    private let template: JSONValue
    private let owner: Owner

    init?(_ rule: Rule) {
        guard let template = rule.definition["conversation"] else { return nil }
        self.template = template
        owner = rule.owner
    }

    private var keyTemplate: String { template["key"]?.stringValue ?? "" }

    func key(with context: JSONValue) -> String { Template.renderText(keyTemplate, with: context) }

    func name(withKey key: String) -> ConversationName {
        var name = ConversationName()
        name.agent = template["agent"]?.stringValue ?? ""
        name.key = key
        name.team = owner.ownership.team
        if name.team.isEmpty { name.user = owner.name }
        return name
    }

    func faults(examples: [JSONValue]) -> [FieldFault] {
        var faults = Template.faults(in: template, named: "conversation", examples: examples)
        for name in ["agent", "key"] where (template[name]?.stringValue ?? "").isEmpty {
            faults.append(FieldFault("conversation.\(name)", "is required, and must be a string"))
        }
        for (name, value) in template.members where !Self.templated.contains(name) && Template.hasPlaceholders(value) {
            faults.append(FieldFault("conversation.\(name)", "cannot be a template"))
        }
        if template["if_busy"] == "reject" || template["if_busy"] == "steer" {
            faults.append(FieldFault("conversation.if_busy", "must be queue or interrupt"))
        }
        return faults
    }

    /// Checks the agent, the fields and the owner's rights before there is an event.
    func check(_ owners: Owners, _ intake: any TaskIntake) async throws(AutomationError) {
        _ = try await prepare(template, key: "example", owners, intake)
    }

    func prepare(with context: JSONValue, _ owners: Owners, _ intake: any TaskIntake) async throws(AutomationError)
        -> SubmitTask
    {
        // Otherwise all events that lack the value would share one conversation or customer.
        for field in ["key", "customer"] {
            for path in Template.paths(in: template[field] ?? .null)
            where Template.text(of: Template.value(at: path, in: context)).isEmpty {
                throw .invalid("conversation.\(field)", "the event has no value for {{\(path)}}")
            }
        }
        let key = key(with: context)
        guard key.utf8.count <= ConversationLimits.keyBytes, !key.utf8.contains(0) else {
            throw .invalid("conversation.key", "must be 1 to \(ConversationLimits.keyBytes) bytes long, without U+0000")
        }
        var fields = Template.render(template, with: context)
        if let customer = template["customer"]?.stringValue {
            fields = fields.merging(["customer": .string(Template.renderText(customer, with: context))])
        }
        return try await prepare(fields, key: key, owners, intake)
    }

    private func prepare(_ fields: JSONValue, key: String, _ owners: Owners, _ intake: any TaskIntake)
        async throws(AutomationError) -> SubmitTask
    {
        let message = JSONValue(pairs: fields.members.filter { !["agent", "key"].contains($0.name) })
        do throws(AutomationError) {
            return try await intake.prepare(message, to: name(withKey: key), for: try await owners.submitter(owner))
        } catch .invalid(let faults) {
            throw .invalid(faults.map { FieldFault("conversation.\($0.field)", $0.message) })
        }
    }
}
