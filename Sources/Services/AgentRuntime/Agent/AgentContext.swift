public import AnalysisKit
public import Egress

/// What a run of an agent may use. Made once per run by whoever runs it.
public struct AgentContext: Sendable {
    /// Where an input's target must lie.
    public var workspace: Workspace
    public var tools: any ToolHost
    /// The provider chain, or nil where none is configured: then the synthesiser composes the result.
    public var reasoner: (any Reasoner)?
    public var limits: Limits
    /// When the run must be over; then it ends with `AgentError.deadlineExceeded`.
    public var deadline: ContinuousClock.Instant?
    /// Called on no particular thread, in order, and not after `Agent.run` has returned. Must not block.
    public var progress: @Sendable (AgentProgress) -> Void
    public var effects: any EffectLog
    /// Makes the model loop durable; nil outside a cluster.
    public var checkpoints: (any CheckpointLog)?
    public var remoteTools = RemoteTools()
    public var source = SourcePolicy()
    /// Nil if the operator has declared no command.
    public var sandbox: Sandbox?
    /// Holds the copies of the input on which commands run and patches are checked.
    public var scratch: (any ScratchSpace)?
    /// The most that the step's model calls may cost.
    public var budgetMicroUSD: Int64?
    /// What the cluster accepts beyond `limits.resultBytes`. Only a patch uses it.
    public var spareResultBytes = 0
    /// Called after each tool call that a model has requested. Must not block.
    public var recordToolCall: @Sendable (FinishedToolCall) -> Void = { _ in }
    /// Receives the model's report for the task's stream. Must not block.
    public var showModelText: @Sendable (ModelText) -> Void = { _ in }
    /// Whether that includes text that has not been validated.
    public var showsDrafts = false
    /// Takes out of the result's texts what may not be kept.
    public var redact: @Sendable (String) -> String

    public init(
        workspace: Workspace, tools: any ToolHost, reasoner: (any Reasoner)? = nil, limits: Limits = Limits(),
        deadline: ContinuousClock.Instant? = nil, effects: any EffectLog = UnrecordedEffects(),
        redact: @escaping @Sendable (String) -> String = { $0 },
        progress: @escaping @Sendable (AgentProgress) -> Void = { _ in }
    ) {
        self.workspace = workspace
        self.tools = tools
        self.reasoner = reasoner
        self.limits = limits
        self.deadline = deadline
        self.effects = effects
        self.redact = redact
        self.progress = progress
    }

    /// With the tools in this process.
    public init(
        workspace: Workspace, threads: ToolThreads, client: EgressClient, reasoner: (any Reasoner)? = nil,
        limits: Limits = Limits(), deadline: ContinuousClock.Instant? = nil,
        progress: @escaping @Sendable (AgentProgress) -> Void = { _ in }
    ) {
        self.init(
            workspace: workspace,
            tools: LocalTools(workspace: workspace, threads: threads, client: client, limits: limits),
            reasoner: reasoner, limits: limits, deadline: deadline, progress: progress)
    }
}

/// How far a run has come. `percent` never falls within a run.
public struct AgentProgress: Sendable, Hashable {
    /// 0 to 100.
    public var percent: Int
    /// The tool that is running, or `reasoning`, `composing`, `done`.
    public var step: String

    public init(percent: Int, step: String) {
        self.percent = percent
        self.step = step
    }
}
