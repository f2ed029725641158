import Access
import ClusterState
import Integrations
import JSON
import Orchestration
import SwiftProtobuf

/// The message that a rule sends to an unfinished task.
struct MessageTemplate {
    private static let addresses = ["task_id", "concurrency_key"]
    private static let fields = addresses.map { Field($0, .text, "") } + [Field("topic", .text, "", required: true)]

    let template: JSONValue

    func faults(examples: [JSONValue]) -> [FieldFault] {
        var faults = Self.fields.faults(in: template.merging(["value": .null]), named: "message")
        if Self.addresses.count(where: { template[$0] != nil }) != 1 {
            faults.append(FieldFault("message", "give exactly one of task_id and concurrency_key"))
        }
        if template["value"] == nil { faults.append(FieldFault("message.value", "is required")) }
        return faults + Template.faults(in: template, named: "message", examples: examples)
    }

    /// Nil if no unfinished task that the owner can see has the address.
    func prepare(with context: JSONValue, for owner: Owner, _ owners: Owners, in state: ClusterState)
        async throws(AutomationError) -> MessageSent?
    {
        let principal = try owners.principal(of: owner)
        let found = recipients(with: context, for: owner, in: state).filter {
            !$0.status.isTerminal && $0.status != .cancelling && principal.reaches($0.spec.ownership)
        }
        guard let task = found.first else { return nil }
        guard found.count == 1 else { throw .conflict("\(found.count) running tasks have this concurrency_key") }
        try await requireControl(of: task, by: principal, owners)
        let value = Template.render(template["value"] ?? .null, with: context)
        let message = MessageSent(
            json: value.written(), on: text("topic", with: context), to: task.key.id, from: owner.name)
        guard let rejection = state.rejection(of: message, to: task.key, task.record) else { return message }
        throw rejection.reasonForSender.map(AutomationError.conflict) ?? .rejected(rejection)
    }

    func concurrencyKey(with context: JSONValue) -> String { text("concurrency_key", with: context) }

    private func recipients(with context: JSONValue, for owner: Owner, in state: ClusterState) -> [TaskView] {
        guard template["task_id"] == nil else {
            let task = TaskKey(tenant: tenant, id: text("task_id", with: context)).flatMap { state.task($0) }
            // An event must not carry one team's data to another, even if the owner is in both.
            guard let task, !state.settings.separatesTeams || task.spec.team == owner.ownership.team else { return [] }
            return [task]
        }
        var address = TaskSpec()
        address.concurrencyKey = concurrencyKey(with: context)
        address.separatesConcurrency = state.settings.separatesTeams
        address.createdBy = owner.name
        address.team = owner.ownership.team
        guard address.concurrencyKey.utf8.count <= Limits.version1.concurrencyKeyBytes else { return [] }
        // Any user can choose a key, and would otherwise get the messages for it.
        return state.holders(ofConcurrencyKeyIn: address, tenant: tenant).filter { $0.spec.createdBy == owner.name }
    }

    private func requireControl(of task: TaskView, by principal: Principal, _ owners: Owners)
        async throws(AutomationError)
    {
        let request = ObjectAuthorizer.Request(
            .executeTasks, on: task.key.id, of: task.spec.ownership,
            in: .init(address: "", method: "POST", path: "/api/v1/tasks/\(task.key.id)/messages"))
        guard let decisions = try? await owners.objects.decide([request], for: principal) else {
            throw .unavailable("the policy agent is unavailable")
        }
        guard principal.may(.executeTasks), decisions == [.allowed] else {
            throw .forbidden("\(principal.name) may not send messages to \(task.key.id)")
        }
    }

    private func text(_ name: String, with context: JSONValue) -> String {
        Template.renderText(template[name]?.stringValue ?? "", with: context)
    }
}
