public import AgentRuntime
public import AnalysisKit
package import ClusterState
import Integrations
import JSON
public import Orchestration
import SwiftProtobuf

extension Automation {
    /// After this a step gives its slot back, and looks again later.
    private static let stepWait = Duration.seconds(30)

    /// Checks the action of a step that is being submitted.
    package func check(_ call: ActionCall, in state: ClusterState) throws(AutomationError) {
        let (integration, action, arguments) = try resolve(call, in: state)
        var faults = action.parameters.faults(
            in: arguments, named: "parameters.arguments", isDeferred: Template.isPlaceholder)
        faults += Template.faults(
            in: arguments, named: "parameters.arguments", examples: [["task": Self.exampleTask, "steps": [:]]])
        try faults.check()
        guard !Template.hasPlaceholders(arguments) else { return }
        _ = try delivery(
            for: ActionRequest(
                integration: integration, action: action.name, parameters: arguments, source: "", identity: ""))
    }

    /// Performs a step's action once, however often the step runs.
    public func perform(_ step: StepAction) async throws(AgentError) -> Evidence {
        let id: String
        do throws(AutomationError) {
            id = try await enqueue(step)
        } catch {
            guard error.isTemporary else {
                throw .invalidInput([FieldError(field: "action", message: error.description)])
            }
            throw .pending(reason: error.description)
        }
        let delivery = await awaited(id, for: Self.stepWait)?.value
        if Task.isCancelled { throw .cancelled }
        if let delivery, delivery.status != .delivered {
            let text = "the delivery \(id) is \(delivery.status.rawValue)" + (delivery.error.map { ": \($0)" } ?? "")
            throw delivery.isOpen ? .pending(reason: text) : .invalidInput([FieldError(field: "action", message: text)])
        }
        var evidence = Evidence(
            tool: ActionCall.tool, headline: "\(step.call.action) was delivered to \(step.call.integration) as \(id)",
            coverage: Coverage(examined: 1, seen: 1))
        let rows = (delivery?.result?.members ?? []).map { [$0.name, String(Template.text(of: $0.value).prefix(500))] }
        evidence.tables = [
            EvidenceTable(title: "Result", columns: [.init("Field"), .init("Value")], rows: rows, limit: 20)
        ]
        return evidence
    }

    private func enqueue(_ step: StepAction) async throws(AutomationError) -> String {
        let (integration, action, arguments) = try resolve(step.call, in: log.state)
        let owner = Owner(name: step.user)
        try await owners.requireUse(of: integration, by: owner)
        let steps = step.earlier.map { result -> (name: String, value: JSONValue) in
            let findings = result.findings.map(TaskEvents.json)
            return (
                result.source,
                [
                    "summary": .string(result.summary), "findings": .array(findings),
                    "finding_count": JSONValue(findings.count),
                ]
            )
        }
        let task: JSONValue = [
            "id": .string(step.taskID), "title": .string(step.title), "target": .string(step.target),
            "url": .string(url(ofTask: step.taskID)),
        ]
        let request = ActionRequest(
            integration: integration, action: action.name,
            parameters: Template.render(
                arguments, for: action.parameters, with: ["task": task, "steps": JSONValue(pairs: steps)]),
            source: "task/\(step.taskID)", taskID: step.taskID, identity: step.identity)
        let delivery = try delivery(for: request)
        if let known: String = log.state.document(.receipt, delivery.marker)?.decoded() { return known }
        return try await enqueue(delivery, act: Act("integration.trigger", on: "", for: owner, by: request.source))
    }

    private func resolve(_ call: ActionCall, in state: ClusterState) throws(AutomationError) -> (
        Integration, Action, JSONValue
    ) {
        try state.requireDocuments()
        guard let integration = Integration.registry.find(call.integration, in: state)?.value else {
            throw .invalid("parameters.integration", "no integration has this name or ID")
        }
        guard let arguments = JSONValue.read(Array(call.arguments.utf8)), arguments.objectValue != nil else {
            throw .invalid("parameters.arguments", "must be a JSON object")
        }
        return (integration, try integration.action(call.action, field: "parameters.action"), arguments)
    }

    private static let exampleTask: JSONValue = ["id": "", "title": "", "target": "", "url": ""]
}
