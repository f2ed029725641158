/// The limits that all agents share, with their units. The defaults suit a node of two cores that runs a few agents at once.
public struct Limits: Sendable {
    // MARK: Input

    /// Parameters that an agent does not know, as far as they are named in a refusal.
    public var unknownParameters = 20

    // MARK: Results

    /// The encoded JSON of one `AgentResult`, in bytes. Findings beyond it are counted, not carried.
    public var resultBytes = 64 * 1024
    /// The Markdown report inside a result, in bytes.
    public var reportBytes = 20 * 1024
    /// The summary inside a result, in bytes.
    public var summaryBytes = 1_000
    /// Recommendations in a result.
    public var recommendations = 10
    /// One recommendation, in bytes.
    public var recommendationBytes = 600
    /// Notes in a result, each no longer than a line of evidence; its report has them all.
    public var notes = 10
    /// The line of evidence that a finding quotes, in bytes.
    public var evidenceTextBytes = 240
    /// Findings that one tool reports; the rest it counts.
    public var findingsPerTool = 50_000
    /// Rows of one evidence table; the rest are counted.
    public var tableRows = 40
    /// All documents in a result, in bytes. One that does not fit is left out and named.
    public var artifactBytes = 24 * 1024

    // MARK: Input

    /// `parameters.code`, in bytes.
    public var codeBytes = 1024 * 1024
    /// `parameters.filename`, in bytes.
    public var filenameBytes = 255
    /// `target`, in bytes.
    public var targetBytes = 4_096

    // MARK: Workspace

    /// Files read by one run.
    public var files = 200_000
    /// One file, in bytes; larger ones are skipped and counted.
    public var fileBytes = 8 * 1024 * 1024
    /// All files of one run together, in bytes.
    public var totalBytes = 2 * 1024 * 1024 * 1024
    /// Memory for the text and tokens of the files that stay loaded, in bytes. Further files are loaded on demand.
    public var residentBytes = 64 * 1024 * 1024
    /// Memory for the files that are loaded on demand, in bytes.
    public var sourceCacheBytes = 16 * 1024 * 1024
    /// Folders below the target.
    public var depth = 32
    /// Folder entries looked at by one run, skipped ones included.
    public var entries = 1_000_000
    /// An archive as it is packed, in bytes.
    public var archiveBytes = 128 * 1024 * 1024
    /// The text of an archive in the workspace, which stays in memory, in bytes. `totalBytes` applies too.
    public var archiveTextBytes = 192 * 1024 * 1024
    /// How many times its size an archive may unpack to; what the limit on its text allows it may in any case.
    public var archiveRatio = 50

    // MARK: Data

    /// A data file, in bytes.
    public var dataBytes = 4 * 1024 * 1024 * 1024

    // MARK: Documents and the web

    /// Values of one YAML or JSON document, those that its aliases repeat included.
    public var documentNodes = 500_000
    /// Samples of one exposition that are kept; the rest are counted.
    public var metricSamples = 50_000
    /// One answer of a server, in bytes.
    public var webBytes = 4 * 1024 * 1024
    /// Until a server begins to answer, and between two pieces of its answer.
    public var webFirstByte = Duration.seconds(10)
    /// For one answer, redirects included.
    public var webTotal = Duration.seconds(30)

    // MARK: Tool threads

    /// Threads that run blocking work, shared by all agents of a node.
    public var toolThreads = 2
    /// Jobs waiting for one of them; one more is refused with `AgentError.overloaded`.
    public var toolQueue = 64

    // MARK: Reasoning

    /// The evidence that is shown to a reasoner, in bytes.
    public var promptBytes = 48 * 1024
    /// A reasoner's answer, in bytes; a longer one counts as malformed.
    public var replyBytes = 64 * 1024
    /// How often a reasoner may ask for tools before it answers, and for how many at once.
    public var reasoningRounds = 3
    public var reasoningCalls = 4
    /// What a reasoner is told of one tool's result, in bytes.
    public var toolResultBytes = 8 * 1024
    /// Tokens of all rounds, after which it has to answer.
    public var reasoningTokens = 100_000
    /// Tokens that a reasoner is asked to stay below.
    public var replyTokens = 2_000
    /// The tool calls and results that a prompt keeps, in bytes. A provider's `context_tokens` can lower it.
    public var conversationBytes = Int.max

    /// The limits for an agent with MCP tools, which does its work in the model loop.
    public func forToolLoop(turns: Int) -> Limits {
        var limits = self
        (limits.reasoningRounds, limits.reasoningCalls, limits.reasoningTokens) = (turns - 1, 32, .max)
        (limits.toolResultBytes, limits.replyTokens) = (64 * 1024, 4_096)
        return limits
    }

    /// The limits for a model that works on the step's files.
    public func forFileTools(turns: Int) -> Limits {
        var limits = forToolLoop(turns: turns)
        limits.toolResultBytes = 32 * 1024
        limits.replyTokens = replyTokens
        limits.conversationBytes = 192 * 1024
        return limits
    }

    private var groups: [ObjectIdentifier: any LimitGroup] = [:]

    /// The defaults.
    public init() {}

    public subscript<Group: LimitGroup>(group: Group.Type) -> Group {
        get { groups[ObjectIdentifier(group)] as? Group ?? Group() }
        set { groups[ObjectIdentifier(group)] = newValue }
    }
}

/// The limits of one module of agents. They are declared there, so that changing one rebuilds only that module.
public protocol LimitGroup: Sendable {
    /// The defaults.
    init()
}
