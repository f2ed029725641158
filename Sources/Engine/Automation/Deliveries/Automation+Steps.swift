package import Access
public import AgentRuntime
public import AnalysisKit
package import ClusterState
import Integrations
import JSON
public import Orchestration
import Patches
import SwiftProtobuf

extension Automation {
    /// After this a step gives its slot back, and looks again later.
    private static let stepWait = Duration.seconds(30)

    /// Checks the action of a step that is being submitted.
    package func check(_ call: ActionCall, for caller: Principal, in state: ClusterState) throws(AutomationError) {
        if let found = Integration.registry.find(call.integration, in: state), !caller.reaches(found.value.ownership) {
            throw .invalid("parameters.integration", "no integration has this name or ID")
        }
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
        let request = try await Self.inStep { () throws(AutomationError) in try await self.request(for: step) }
        if request.action == Action.proposePatch {
            guard let patch = request.parameters["patch"]?.stringValue, !patch.isEmpty else {
                return Evidence(
                    tool: ActionCall.tool, headline: "there is no patch to propose",
                    coverage: Coverage(examined: 1, seen: 1))
            }
            try await requireApproval(of: patch, in: request, step)
        }
        let id = try await Self.inStep { () throws(AutomationError) in try await enqueue(request, user: step.user) }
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

    private static func inStep<Value>(_ body: () async throws(AutomationError) -> Value) async throws(AgentError)
        -> Value
    {
        do throws(AutomationError) {
            return try await body()
        } catch {
            guard error.isTemporary else {
                throw .invalidInput([FieldError(field: "action", message: error.description)])
            }
            throw .pending(reason: error.description)
        }
    }

    /// A model has written the patch, and CI may run it as soon as the branch exists.
    private func requireApproval(of text: String, in request: ActionRequest, _ step: StepAction)
        async throws(AgentError)
    {
        guard let patch = try? Patch(parsing: text), let checkpoints = step.checkpoints else {
            throw .invalidInput([FieldError(field: "parameters.arguments.patch", message: "is not a patch of an agent")]
            )
        }
        let ciFiles = patch.files.map(\.path).filter(PatchPath.isCIFile)
        var details = request.parameters.objectValue ?? [:]
        details["patch"] = .string(patch.text)
        details["ci_files"] = .array(ciFiles.map(JSONValue.string))
        let warning = ciFiles.isEmpty ? "" : ", including CI configuration"
        try await checkpoints.requireApproval(
            Action.proposePatch,
            subject: "Open a pull request that changes \(Grouped.many(patch.files.count, "file"))\(warning)",
            details: JSONValue(members: details).written())
    }

    private func request(for step: StepAction) async throws(AutomationError) -> ActionRequest {
        let (integration, action, arguments) = try resolve(step.call, in: log.state)
        let owner = Owner(name: log.state.task(id: step.taskID)?.grant.user ?? step.user)
        try await owners.requireUse(of: integration, by: owner)
        let steps = step.earlier.map { result -> (name: String, value: JSONValue) in
            let findings = result.findings.map(TaskEvents.json)
            return (
                result.source,
                [
                    "summary": .string(result.summary), "findings": .array(findings),
                    "finding_count": JSONValue(findings.count), "patch": .string(result.patch),
                ]
            )
        }
        let task: JSONValue = [
            "id": .string(step.taskID), "title": .string(step.title), "target": .string(step.target),
            "url": .string(url(ofTask: step.taskID)),
        ]
        let context: JSONValue = ["task": task, "steps": JSONValue(pairs: steps)]
        try Template.checkSize(of: arguments, with: context)
        return ActionRequest(
            integration: integration, action: action.name,
            parameters: Template.render(arguments, for: action.parameters, with: context),
            source: "task/\(step.taskID)", taskID: step.taskID, identity: step.identity)
    }

    private func enqueue(_ request: ActionRequest, user: String) async throws(AutomationError) -> String {
        let owner = Owner(name: user)
        var delivery = try delivery(for: request)
        let task = request.taskID.flatMap(log.state.task(id:))
        delivery.taskOwnership = task?.spec.ownership
        delivery.requester = task.map { Owner($0.grant) }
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
