public import AnalysisKit
public import JSON

/// Where an agent's tools run: in this process (`LocalTools`), or in one of their own (`ToolWorkers`).
public protocol ToolHost: Sendable {
    /// Runs tools one after the other, all with the same arguments.
    ///
    /// - Returns: what each has brought, in their order. A tool that fails is an outcome.
    /// - Throws: what ends the run (`AgentError.endsRun`). Nothing is left running.
    func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome]
}

/// What tools need of whoever has them run.
public struct ToolSession: Sendable {
    /// When all of them must be over.
    public var deadline: ContinuousClock.Instant?
    public var effects: any EffectLog
    /// Called with its place before a tool begins, on no particular thread. Must not block.
    public var begins: @Sendable (Int) -> Void
    public var fetched = FetchedRoots()

    public init(
        deadline: ContinuousClock.Instant? = nil, effects: any EffectLog = UnrecordedEffects(),
        begins: @escaping @Sendable (Int) -> Void = { _ in }
    ) {
        self.deadline = deadline
        self.effects = effects
        self.begins = begins
    }
}

/// What came of one tool.
public struct ToolOutcome: Sendable, Hashable {
    public var run: ToolRun
    /// Nil where it failed.
    public var evidence: Evidence?

    /// Records a tool that failed.
    init(_ tool: ToolName, failure: String, isTemporary: Bool = false, durationSeconds: Double) {
        run = ToolRun(name: tool, ok: false, durationSeconds: durationSeconds, error: failure)
        if isTemporary { run.isTemporary = true }
    }

    init(_ evidence: Evidence, of tool: ToolName, durationSeconds: Double) {
        run = ToolRun(name: tool, ok: true, durationSeconds: durationSeconds)
        self.evidence = evidence
    }
}
