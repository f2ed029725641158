public import AgentRuntime
public import AnalysisKit
import ClusterState
import FoundationEssentials
import JSON
public import Providers
import SwiftProtobuf
import TextEncoding

/// Runs one step of a plan: finds its agent, gives it what the task says, and turns whatever happens into a report.
public struct StepRunner: Sendable {
    /// Makes what reasons about a task; nil where there is no model to ask now. The text is the model that the agent prefers; empty
    /// for none.
    public typealias MakeReasoner = @Sendable (@escaping Account, String) -> (any Reasoner)?
    /// Who pays for a step's next model call; nil once its task has left the state.
    public typealias Account = @Sendable () -> SpendingAccount?

    let catalog: AgentCatalog
    let workspace: Workspace
    let tools: any ToolHost
    let reasoner: MakeReasoner?
    let redact: @Sendable (String) -> String
    let limits: AgentLimits
    /// Nil: targets can only be paths and servers.
    let inputs: InputServices?
    /// Nil: steps cannot perform actions of integrations.
    public var actions: StepAction.Performer?
    /// Nil: agents cannot use MCP tools.
    public var remoteTools: (any RemoteToolSource)?
    /// Whether a task may name a file in `parameters.secret_file`.
    public var allowsSecretFiles = true
    /// Nil: model calls and tool calls are not recorded.
    public var journal: JournalRecorder?
    /// Redacts the start of a model's text. Nil: a stream gets the text only after its validation.
    public var redactDraft: (@Sendable (String) -> String)?
    public var source = SourcePolicy()
    /// Nil: agents cannot run commands.
    public var sandbox: Sandbox?

    /// - Parameters:
    ///   - catalog: the agents of this build; those that clients have made come from the state.
    ///   - reasoner: nil to compose every report from the evidence alone.
    ///   - redact: takes out of results what may not be kept.
    public init(
        catalog: AgentCatalog, workspace: Workspace, tools: any ToolHost, reasoner: MakeReasoner?,
        redact: @escaping @Sendable (String) -> String = { $0 }, limits: AgentLimits = AgentLimits(),
        inputs: InputServices? = nil
    ) {
        self.catalog = catalog
        self.workspace = workspace
        self.tools = tools
        self.reasoner = reasoner
        self.redact = redact
        self.limits = limits
        self.inputs = inputs
    }

    /// What a step is given beside its task.
    final class Surroundings: Sendable {
        let taskID: String
        let idempotencyKey: String
        let agents: KnownAgents
        let earlier: [EarlierResult]
        let effects: any EffectLog
        let checkpoints: (any CheckpointLog)?
        let account: Account
        /// Whatever the step asks a model goes through this.
        let meter: @Sendable (any Reasoner) -> any Reasoner
        /// What the cluster takes; the agent leaves out what is beyond it.
        let resultLimitBytes: UInt64
        let deadline: ContinuousClock.Instant?
        let inputs: StepInputs?
        let journal: StepJournal?
        let stream: StepStream?
        let progress: @Sendable (AgentProgress) -> Void

        init(
            taskID: String, idempotencyKey: String, agents: KnownAgents, earlier: [EarlierResult],
            effects: any EffectLog, checkpoints: (any CheckpointLog)?, account: @escaping Account,
            meter: @escaping @Sendable (any Reasoner) -> any Reasoner, resultLimitBytes: UInt64,
            deadline: ContinuousClock.Instant?, inputs: StepInputs?, journal: StepJournal?, stream: StepStream?,
            progress: @escaping @Sendable (AgentProgress) -> Void
        ) {
            self.taskID = taskID
            self.idempotencyKey = idempotencyKey
            self.agents = agents
            self.earlier = earlier
            self.effects = effects
            self.checkpoints = checkpoints
            self.account = account
            self.meter = meter
            self.resultLimitBytes = resultLimitBytes
            self.deadline = deadline
            self.inputs = inputs
            self.journal = journal
            self.stream = stream
            self.progress = progress
        }
    }

    /// Never throws for the agent's sake: an agent that fails is a failed step. Nil if the run was cancelled.
    func run(_ step: PlanStep, of spec: TaskSpec, in surroundings: Surroundings) async -> StepReport? {
        let start = ContinuousClock.now
        func elapsed() -> UInt64 { UInt64((ContinuousClock.now - start) / .milliseconds(1)) }
        let id = AgentID(rawValue: step.agent)
        guard let declaration = surroundings.agents.agent(id) else {
            return Self.failed("unknown agent \(step.agent)", after: elapsed())
        }
        var context = makeContext(for: step, of: spec, in: surroundings)
        do throws(AgentError) {
            guard declaration.queue.isEmpty else {
                throw .unavailable(
                    reason: "agent \(id) was given a queue after this task was submitted", mayPass: false)
            }
            var (narrowed, input) = declaration.narrowed(to: try Self.input(step, spec, of: declaration))
            guard allowsSecretFiles || input.parameters["secret_file"] == nil else {
                throw .invalidInput([.secretFileDisabled])
            }
            input.earlier = surroundings.earlier
            // A model has nothing to add to the result of an action.
            if narrowed.tools.map(\.name) == [ActionCall.tool], narrowed.remoteTools.isEmpty { context.reasoner = nil }
            return Self.report(
                try await run(Agent(narrowed), input, in: context, surroundings.inputs), after: elapsed())
        } catch {
            if case .cancelled = error { return nil }
            if Task.isCancelled { return nil }
            return Self.failed(redact("\(error)"), after: elapsed(), retry: error.retry)
        }
    }

    @inline(never)
    private func makeContext(for step: PlanStep, of spec: TaskSpec, in surroundings: Surroundings) -> AgentContext {
        let id = AgentID(rawValue: step.agent)
        var limits = limits
        limits.resultBytes = min(limits.resultBytes, Int(clamping: surroundings.resultLimitBytes))
        var context = AgentContext(
            workspace: workspace, tools: TracedTools(host: toolHost(for: step, of: spec, in: surroundings)),
            reasoner: reasoner?(surroundings.account, surroundings.agents.preferredModel(of: id)).map(
                surroundings.meter),
            limits: limits, deadline: surroundings.deadline, effects: surroundings.effects,
            redact: redact, progress: surroundings.progress)
        context.checkpoints = surroundings.checkpoints
        context.source = source
        context.sandbox = sandbox
        context.spareResultBytes = Int(Int32(clamping: surroundings.resultLimitBytes)) - limits.resultBytes
        if spec.budgetMicroUsd > 0 { context.budgetMicroUSD = Int64(clamping: spec.budgetMicroUsd) }
        if let journal = surroundings.journal { context.recordToolCall = { journal.record($0) } }
        if let stream = surroundings.stream {
            context.showModelText = { stream.show($0) }
            context.showsDrafts = redactDraft != nil
        }
        return context
    }

    private func run(
        _ agent: Agent, _ input: AgentInput, in context: AgentContext, _ inputs: StepInputs?
    ) async throws(AgentError) -> AgentResult {
        func run(with tools: RemoteTools) async throws(AgentError) -> AgentResult {
            var context = context
            context.remoteTools = tools
            guard let inputs else { return try await agent.run(input, in: context) }
            return try await inputs.run(agent, input, in: context)
        }
        let names = agent.declaration.remoteTools
        guard !names.isEmpty else { return try await run(with: RemoteTools()) }
        guard let remoteTools else { throw .unavailable(reason: "this node has no MCP client", mayPass: false) }
        return try await remoteTools.withTools(names, of: agent.declaration.id, run)
    }

    private func toolHost(for step: PlanStep, of spec: TaskSpec, in surroundings: Surroundings) -> any ToolHost {
        guard let actions else { return tools }
        return ActionHost(tools) { call throws(AgentError) in
            try await actions(
                StepAction(
                    call: call, identity: "\(surroundings.idempotencyKey).\(step.id)",
                    taskID: surroundings.taskID, user: spec.createdBy, title: spec.title, target: spec.target,
                    earlier: surroundings.earlier, checkpoints: surroundings.checkpoints))
        }
    }

    /// The task's parameters that are for this agent, with the step's own on top.
    @inline(never)
    private static func input(
        _ step: PlanStep, _ spec: TaskSpec, of agent: AgentDeclaration
    ) throws(AgentError) -> AgentInput {
        var parameters: [String: JSONValue] = [:]
        for payload in [spec.parameters, step.parameters] where !payload.isEmpty {
            guard let bytes = try? payload.decoded(), case .object(let object)? = JSONValue.read(bytes)
            else { throw .invalidInput([FieldError(field: "parameters", message: "cannot be read")]) }
            parameters = parameters.isEmpty ? object.dictionary : parameters.merging(object.dictionary) { $1 }
        }
        if !parameters.keys.allSatisfy(agent.takes) { parameters = parameters.filter { agent.takes($0.key) } }
        return AgentInput(
            target: spec.target.isEmpty ? nil : spec.target, parameters: parameters, title: spec.title,
            description: spec.description_p)
    }

    @inline(never)
    package static func report(_ result: AgentResult, after milliseconds: UInt64) -> StepReport {
        StepReport(
            outcome: result.success ? .completed : .failed, result: result, payload: Payload(bytes: result.json),
            summary: result.summary,
            usage: .with {
                $0.provider = result.provider
                $0.model = result.model
                $0.inputTokens = UInt64(max(0, result.tokens.input))
                $0.outputTokens = UInt64(max(0, result.tokens.output))
                $0.costMicroUsd = UInt64(max(0, result.costMicroUSD))
            },
            durationMilliseconds: milliseconds,
            failure: result.success ? nil : failure(reasons(result)),
            retry: !result.success && result.tools.contains { $0.isTemporary == true } ? .afterPause : .never)
    }

    /// The words of the tools that failed; the summary if none did and there was still nothing to look at.
    private static func reasons(_ result: AgentResult) -> String {
        let failures = ToolFailure.among(result.tools).map(\.message)
        return failures.isEmpty ? result.summary : failures.joined(separator: "; ")
    }

    @inline(never)
    package static func failed(
        _ message: String, after milliseconds: UInt64, retry: StepReport.Retry = .never
    ) -> StepReport {
        StepReport(
            outcome: .failed, result: nil, payload: nil, summary: message.cut(toBytes: failureBytes), usage: nil,
            durationMilliseconds: milliseconds,
            failure: retry == .onceRequestDecided ? nil : failure(message), retry: retry)
    }

    /// - Parameter message: is put into other sentences, and so ends without a full stop.
    private static func failure(_ message: String) -> Failure {
        .with {
            $0.reasonCode = .agentsFailed
            $0.message = message.withoutFullStop.cut(toBytes: failureBytes)
        }
    }

    /// Of a sentence that says why; well within what the state takes.
    static let failureBytes = 2_000
}

extension AgentError {
    fileprivate var retry: StepReport.Retry {
        if case .uncertain = self { return .onceApproved }
        if case .needsApproval = self { return .onceRequestDecided }
        if case .storeUnavailable = self { return .onceReadable }
        if case .pending = self { return .onceReadable }
        return mayPass ? .afterPause : .never
    }
}

extension FieldError {
    package static let secretFileDisabled = FieldError(
        field: "parameters.secret_file",
        message: "is disabled on this cluster (integrations.allow_secret_files); use parameters.secret")
}
