public import JSON

/// Whatever can reason over evidence: the provider chain, adapted by the room above.
///
/// Anything that goes wrong is an outcome, not an error: the synthesiser takes over, and the attempts are kept.
public protocol Reasoner: Sendable {
    /// Answers with JSON that fits `request.answerSchema`. Ends soon after the awaiting task is cancelled.
    func reason(_ request: ReasoningRequest) async -> ReasoningOutcome

    /// Whether the privacy policy lets any of its providers read source text.
    var acceptsSourceText: Bool { get }
}

extension Reasoner {
    public var acceptsSourceText: Bool { true }
}

/// A question over evidence. Instructions and data are apart: `instruction` is ours, `evidence` is quoted from what the
/// tools read and may contain anything.
public struct ReasoningRequest: Sendable {
    /// The system message.
    public var instruction: String
    /// The user message: the task's own words and the evidence, each as delimited data.
    public var message: String
    /// `message` within a number of bytes: the least severe findings are left out first.
    public var messageWithin: @Sendable (Int) -> String
    /// What was said after that.
    public var turns: [ReasoningTurn] = []
    /// That the model may ask for. They are described as long as turns speak of them, also when it may not any more.
    public var tools: [ReasoningTool] = []
    /// Whether it may ask for tools in place of an answer.
    public var mayCall = false
    /// Whether the conversation has, or may come to have, text of the input's files.
    public var hasSourceText = false
    /// The JSON schema of the answer; nil for plain text from a model that does the work with its tools.
    public var answerSchema: JSONValue?
    /// Tokens the answer should stay below.
    public var maximumTokens: Int
    /// Millionths of a US dollar that all attempts together may cost; nil for no limit.
    public var maximumCostMicroUSD: Int64?
    /// False if the maximum only has to cover the estimate.
    public var cutsAtMaximumCost = true
    public var deadline: ContinuousClock.Instant?
    /// Receives the response's text so far. Must not block.
    public var showDraft: (@Sendable (String) -> Void)?
    /// The ids that an answer may refer to.
    var knownFindings: Set<String>
    /// What was noticed in the evidence itself.
    var flags: [String]
}

/// What came of a question. Its JSON is a stored format: the checkpoint of a turn.
public struct ReasoningOutcome: Sendable, Codable {
    /// The model's text and where it came from; nil where no provider answered.
    public var answer: Answer?
    /// Every provider that was asked, in order, the answering one included.
    public var attempts: [ProviderAttempt]
    /// What all attempts together used, also where none of them answered.
    public var tokens: TokenCount
    public var costMicroUSD: Int64
    /// Why no provider was called, where the attempts do not say it.
    public var refusal: String?
    /// True if a person was asked for a higher budget. It is optional because stored turns lack it.
    public var awaitsBudget: Bool?

    public struct Answer: Sendable, Codable {
        public var text: String
        /// Tools that the model wants to see run before it answers.
        public var calls: [ReasoningCall]
        public var provider: String
        public var model: String
        /// Some vendors want it back with the results of the calls.
        public var reasoning: String?
        /// Whether the token limit cut the text.
        public var isTruncated = false

        public init(text: String, calls: [ReasoningCall] = [], provider: String, model: String) {
            self.text = text
            self.calls = calls
            self.provider = provider
            self.model = model
        }
    }

    public init(
        answer: Answer?, attempts: [ProviderAttempt], tokens: TokenCount = TokenCount(), costMicroUSD: Int64 = 0
    ) {
        self.answer = answer
        self.attempts = attempts
        self.tokens = tokens
        self.costMicroUSD = costMicroUSD
    }
}
