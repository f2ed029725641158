import APICore
import AgentRuntime
import AnalysisKit
import ClusterState
import Egress
import Integrations
import JSON
import Learning
import Orchestration
import Telemetry

/// A client's task while it is read: what is right becomes the specification, what is wrong is listed, all of it.
///
/// `TaskDraft+Fields` declares the fields, `TaskDraft+Parameters` what agents are given, `TaskDraft+Plan` the steps.
struct TaskDraft {
    let limits: APILimits
    /// Whose parameters have types. Agents that clients have made take those of the agents whose tools they have.
    let catalog: AgentCatalog
    let text: [UInt8]
    var spec = TaskSpec()
    var problems: [FieldProblem] = []
    var agents: [AgentID]?
    var plan: JSONNode?
    var policy: Selection.Policy?
    var selection: Selection?
    var ranking: Ranking?
    var servers: Set<Endpoint> = []
    var actions: [ActionCall] = []
    var parameters: [String: JSONValue] = [:]

    struct Accepted {
        var spec: TaskSpec
        var prediction: Prediction
        /// Of its git and file URLs.
        var servers: Set<Endpoint>
        var actions: [ActionCall]
        var namesSecretFile: Bool
        /// A parameter or an action that nodes before state machine version 12 would ignore or fail on.
        var newFeature: String?
    }

    /// Reads and checks a request.
    static func read(
        _ request: TaskRequest, as shape: RequestShape<TaskDraft>, agents: KnownAgents,
        selecting context: SelectionContext, egress: EgressPolicy, limits: APILimits
    ) async throws(Problem) -> Accepted {
        var draft = TaskDraft(limits: limits, catalog: agents.builtIn, text: request.text)
        draft.spec.autoExecute = true
        draft.spec.priority = 5
        draft.spec.createdBy = context.user
        draft.spec.title = request.defaultTitle ?? ""
        draft.spec.taskType = request.taskType ?? ""
        draft.agents = request.agent.map { [$0] }
        shape.read(request.members, into: &draft)
        draft.requireFields(of: request)
        draft.checkAutomation(egress)
        guard let workspace = await context.sizes.workspace(for: draft.spec.target) else {
            throw Problem(.notReady, "the workspace's file system is not responding")
        }
        var conditions = context.conditions
        conditions.inputBytes =
            draft.spec.parameters.length &+ context.uploadBytes
            &+ (await context.sizes.bytes(of: draft.spec.target, in: workspace))
        draft.spec.conditions = conditions
        draft.select(agents, workspace, egress, context)
        draft.choosePlan(agents)
        draft.prepareCustomSteps(agents, parameters: request["parameters"])
        draft.validateInputs(agents, workspace, egress)
        guard draft.problems.isEmpty, let ranking = draft.ranking else {
            throw Problem(draft.isTooLarge ? .tooLarge : .invalid, draft.summary, fields: draft.problems)
        }
        if !draft.actions.isEmpty { draft.spec.automation.performsActions = true }
        let prediction = Prediction(draft.spec, ranking: ranking, learned: context.learned)
        draft.spec.prediction = Payload(bytes: prediction.document(with: draft.selection))
        return Accepted(
            spec: draft.spec, prediction: prediction, servers: draft.servers, actions: draft.actions,
            namesSecretFile: ([draft.parameters] + draft.stepParameters.values).contains { $0["secret_file"] != nil },
            newFeature: draft.newFeature)
    }

    private var newFeature: String? {
        if actions.contains(where: { $0.action == Action.proposePatch }) { return Action.proposePatch }
        return [AgentDeclaration.fixParameter, AgentDeclaration.sarifParameter].first { name in
            (parameters[name] != nil || stepParameters.values.contains { $0[name] != nil })
                && spec.steps.contains { catalog.agent(AgentID(rawValue: $0.agent))?.declares(name) == true }
        }
    }

    private var summary: String? {
        if areMoreProblems { return "more than \(limits.problems) fields are invalid; errors lists the first ones" }
        return problems.count == 1 ? nil : "\(problems.count) fields are invalid; see errors"
    }

    mutating func refuse(_ field: String, _ message: String) {
        guard problems.count < limits.problems else {
            areMoreProblems = true
            return
        }
        let problem = FieldProblem(field, message)
        if !problems.contains(problem) { problems.append(problem) }
    }

    private mutating func requireFields(of request: TaskRequest) {
        if request["title"] == nil, request.defaultTitle == nil { refuse("title", "is required") }
        if request["task_type"] == nil, request.taskType == nil { refuse("task_type", "is required") }
        if spec.cancelsAtDeadline, spec.deadlineMilliseconds == 0 { refuse("on_deadline", "needs deadline_seconds") }
        if spec.asksForBudget, spec.budgetMicroUsd == 0 { refuse("on_budget", "needs a budget_usd") }
        if request["concurrency_key"] == nil, spec.concurrencyLimit > 0 {
            refuse("concurrency_limit", "needs a concurrency_key")
        }
        if !spec.concurrencyKey.isEmpty { spec.concurrencyLimit = max(1, spec.concurrencyLimit) }
    }

    /// The bytes of a value, as the client wrote them.
    func source(of node: JSONNode) -> ArraySlice<UInt8> { text[node.range] }

    /// What the agents say about their inputs. Of the task's parameters each gets those that it takes, and what nobody takes.
    private mutating func validateInputs(_ known: KnownAgents, _ workspace: Workspace, _ egress: EgressPolicy) {
        let agents = spec.steps.compactMap { known.agent(AgentID(rawValue: $0.agent)) }
        let stray = Set(parameters.keys.filter { name in !agents.contains { $0.takes(name) } })
        for step in spec.steps {
            guard let agent = agents.first(where: { $0.id.rawValue == step.agent }) else { continue }
            var inputs =
                agents.count == 1 ? parameters : parameters.filter { agent.takes($0.key) || stray.contains($0.key) }
            if let own = stepParameters[step.id] { inputs.merge(own) { $1 } }
            let input = agent.narrowed(to: input(with: inputs)).input
            if let action = agent.action(in: input) { actions.append(action) }
            for error in agent.validate(input, in: workspace) { refuse(error.field, error.message) }
            if let error = agent.refusal(of: input, by: egress) { refuse(error.field, error.message) }
            noteRemoteInputs(input, of: agent)
        }
    }

    private static let uploadIDBytes = "upload_".utf8.count + 32

    private mutating func noteRemoteInputs(_ input: AgentInput, of agent: AgentDeclaration) {
        let remote = input.target.flatMap { try? RemoteInput.named(by: $0, for: agent.target) }
        var uploads = input.uploadParameters.values.sorted()
        if !agent.queue.isEmpty {
            // A worker's parameters are free text, so only what has the form of a real ID names an upload.
            let target = input.target.flatMap(RemoteInput.uploadID).map { [$0] } ?? []
            uploads = (uploads + target).filter { $0.hasPrefix("upload_") && $0.utf8.count == Self.uploadIDBytes }
        }
        if case .upload(let id)? = remote { uploads.append(id) }
        for id in uploads where !spec.uploads.contains(id) { spec.uploads.append(id) }
        if let url = remote?.url { servers.insert(url.endpoint) }
    }

    func input(with parameters: [String: JSONValue]) -> AgentInput {
        AgentInput(
            target: spec.target.isEmpty ? nil : spec.target, parameters: parameters, title: spec.title,
            description: spec.description_p)
    }

    /// By step id: what a plan gives a step beside the task's parameters.
    var stepParameters: [String: [String: JSONValue]] = [:]
    /// By step id: the same, as the client wrote it.
    var stepParameterNodes: [String: JSONNode] = [:]
    /// Whether more is wrong than is listed.
    private(set) var areMoreProblems = false
    /// Whether one of the problems is a size.
    var isTooLarge = false
}
