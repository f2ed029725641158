public import AnalysisKit

/// What an agent delivers. Its JSON form is the `agent_results` entry of the HTTP contract.
public struct AgentResult: Sendable, Hashable, Decodable {
    /// False where nothing could be examined; a poor result is still a success.
    public var success: Bool
    /// The report, in Markdown without raw HTML, images or links that a viewer would fetch.
    public var output: String
    /// One or two sentences.
    public var summary: String
    /// In the order of `Finding.ranked`. What did not fit is counted in `omittedFindings`.
    public var findings: [Finding]
    /// Findings that are not in `findings`, for want of room.
    public var omittedFindings: Int
    /// The findings by severity, carried or not, without those that a model has added or asked for.
    public var findingCounts: [Severity: Int]
    /// The most useful first.
    public var recommendations: [String]
    /// What the reader must know to judge the rest: what was skipped, cut, or not looked at.
    public var notes: [String] = []
    /// Documents that the tools have made.
    public var artifacts: [Artifact]
    /// 0 to 1: how good this result is, not how good what it looks at is. See `Scores`.
    public var qualityScore: Double
    /// 0 to 1: how far the findings can be trusted. See `Scores`.
    public var confidence: Double
    public var durationSeconds: Double
    /// Who composed it: a provider's id, or `builtin`.
    public var provider: String
    public var model: String
    public var tokens: TokenCount
    /// What the reasoning cost, in millionths of a US dollar. In JSON: `cost_usd`, in dollars.
    public var costMicroUSD: Int64
    /// Each tool that ran, in order.
    public var tools: [ToolRun]
    /// Each provider that was asked, in order, the successful one included.
    public var attempts: [ProviderAttempt]
    /// What a reader should be warned of, such as `prompt_injection_suspected`.
    public var safety: SafetyReport
    /// Why the report was composed without a model although one is configured.
    public var modelError: String?
    /// Nil in results of older versions.
    public var coverage: ResultCoverage?
    /// Findings that `.amasignore` or `amas:ignore` comments removed.
    public var suppressedFindings = 0
    /// Findings that were removed because the baseline has them.
    public var baselineFindings = 0
    /// Where all findings are stored, if `findings` was cut.
    public var storedList: StoredList?
    /// The JSON value that a worker returned. A decoded result does not have it.
    public var data: [UInt8]?
    /// Where that value is stored, if it is too large for the result. A decoded result does not have it.
    public var dataFile: DataFile?
    /// Markdown about the patch and the quotes. It is appended to `output` after that was cut.
    var workSections: [String] = []
    /// Set where `findings` was cut.
    var uncutFindings: [Finding]?

    /// Every reported finding, ranked and redacted. Not part of the JSON form: a decoded result has only `findings`.
    public var allFindings: [Finding] {
        get { uncutFindings ?? findings }
        set { uncutFindings = newValue }
    }
}

extension AgentResult {
    public struct StoredList: Sendable, Hashable, Decodable {
        /// The most that it adds to a result's JSON.
        public static let encodedBytes: Int = 100

        public var id: String
        public var count: Int

        public init(id: String, count: Int) { (self.id, self.count) = (id, count) }
    }
}

extension AgentResult {
    /// A worker's value in the file store.
    public struct DataFile: Sendable, Hashable, Decodable {
        public var id: String
        public var bytes: Int
        public var sha256: String

        public init(id: String, bytes: Int, sha256: String) {
            self.id = id
            self.bytes = bytes
            self.sha256 = sha256
        }
    }
}

/// Tokens as the provider counts them.
public struct TokenCount: Sendable, Hashable, Codable {
    public var input: Int
    public var output: Int

    public init(input: Int = 0, output: Int = 0) {
        self.input = input
        self.output = output
    }
}

/// One tool's part in a run.
public struct ToolRun: Sendable, Hashable, Codable {
    public var name: ToolName
    public var ok: Bool
    public var durationSeconds: Double
    /// Why it failed.
    public var error: String?
    /// True where it may go better a little later.
    public var isTemporary: Bool?

    public init(name: ToolName, ok: Bool, durationSeconds: Double, error: String? = nil) {
        self.name = name
        self.ok = ok
        self.durationSeconds = durationSeconds
        self.error = error
    }

    enum CodingKeys: String, CodingKey {
        case name, ok, error
        case durationSeconds = "duration_seconds"
        case isTemporary = "temporary"
    }
}

/// One request to one provider.
public struct ProviderAttempt: Sendable, Hashable, Codable {
    public var provider: String
    /// `ok`, or the class of the failure, such as `timeout` or `malformed_answer`.
    public var outcome: String
    public var elapsedMilliseconds: Int
    /// Nil where the provider does not say, and in results from before it was kept.
    public var tokens: TokenCount?
    /// In US dollars; nil like `tokens`.
    public var costUSD: Double?
    public var error: String?

    public init(
        provider: String, outcome: String, elapsedMilliseconds: Int, tokens: TokenCount? = nil,
        costUSD: Double? = nil, error: String? = nil
    ) {
        self.provider = provider
        self.outcome = outcome
        self.elapsedMilliseconds = elapsedMilliseconds
        self.tokens = tokens
        self.costUSD = costUSD
        self.error = error
    }

    enum CodingKeys: String, CodingKey {
        case provider, outcome, tokens, error
        case elapsedMilliseconds = "elapsed_ms"
        case costUSD = "cost_usd"
    }
}

/// Signs of an attempt to steer a reasoner through evidence, and what was removed from its answer.
public struct SafetyReport: Sendable, Hashable, Decodable {
    public static let unfinishedPatch = "patch_unfinished"
    public static let failingPatch = "patch_tests_failed"

    public var flags: [String]

    public init(flags: [String] = []) {
        self.flags = flags
    }
}
