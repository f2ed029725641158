public import AnalysisKit
public import Egress
public import JSON

/// One way of gathering evidence: deterministic, without a model, usable alone.
///
/// A tool never blocks the Swift concurrency pool. What reads files, parses, or waits for a child process runs on the
/// context's `ToolThreads`, and asks its `Interrupt` between files. Connectors of other rooms take part in an agent's
/// work by conforming to this protocol.
public protocol Tool: Sendable {
    /// Unique within an agent.
    var name: ToolName { get }
    /// What it finds out, in one sentence, for people and models.
    var summary: String { get }
    /// The JSON schema of `arguments`.
    var inputSchema: JSONValue { get }
    /// Whether it changes anything outside the cluster. Then it runs with the arguments that people have submitted and
    /// approved, and no model can call it.
    var hasEffects: Bool { get }

    /// Gathers evidence.
    /// - Parameter arguments: a JSON object that fits `inputSchema`; what does not fit throws
    ///   `AgentError.invalidInput`.
    /// - Throws: `AgentError` from the tools of this room; anything else is recorded as this tool's failure.
    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence
}

extension Tool {
    public var hasEffects: Bool { false }
}

/// What a tool may use.
public struct ToolContext: Sendable {
    public let workspace: Workspace
    public let threads: ToolThreads
    /// The one way out of the node.
    public let client: EgressClient
    public let limits: Limits
    /// When the run must be over.
    public let deadline: ContinuousClock.Instant?
    /// Told of what a tool does outside the cluster, before it does it.
    public let effects: any EffectLog
    /// What the tools of this run have read so far, so that nine tools read and split a tree once.
    public let sources = RunCache<SourceRequest, SourceTree>()
    /// The same of what servers answered.
    public let pages = RunCache<WebRequest, WebPage>()
    /// What agent modules cache, by their own types.
    public let caches = RunCaches()

    public init(
        workspace: Workspace, threads: ToolThreads, client: EgressClient, limits: Limits = Limits(),
        deadline: ContinuousClock.Instant? = nil, effects: any EffectLog = UnrecordedEffects()
    ) {
        self.workspace = workspace
        self.threads = threads
        self.client = client
        self.limits = limits
        self.deadline = deadline
        self.effects = effects
    }
}
