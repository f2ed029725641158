/// In what models and the servers of OpenAI's dialect differ. The defaults are what most of them take.
public struct ProviderQuirks: Sendable, Hashable {
    /// Whether the model takes a temperature and `top_p`, which some reasoning models refuse. Then they are not sent.
    public var takesSampling = true
    public var takesTools = true
    public var toolChoice = ToolChoiceSupport.named
    /// Whether a response format may accompany tools; nil if that is not known.
    public var takesFormatWithTools: Bool?
    /// Whether the model takes stop sequences. If not, the router cuts the text.
    public var takesStop = true
    /// Nil if that is not known.
    public var takesImages: Bool?
    /// Nil if the provider declares nothing. Its dialect then decides.
    public var takesPDFs: Bool?
    /// Output tokens that an agent's call allows for reasoning; nil for the default.
    public var reasoningTokens: Int?
    /// The most inputs in one embeddings call.
    public var embeddingBatch = Int.max
    /// The restricted parameters that clients may send; see `ForwardingPolicy`.
    public var allowedParameters: Set<String> = []
    /// Whether translated requests in Anthropic's dialect get cache markers.
    public var cachesPrompts = true
    /// Whether a Claude or Gemini model takes a budget of reasoning tokens instead of a level.
    var needsThinkingBudget = false

    // The other quirks are those of OpenAI's dialect.

    /// The only `reasoning_effort` with which the model takes tools.
    public var reasoningEffortWithTools: String?
    public var returnsBase64Embeddings = true
    public var takesEmbeddingTokens = false
    /// What the field for the longest answer is called.
    public var outputLimitField = OutputLimitField.maxTokens
    public var seedField = SeedField.seed
    /// Whether `stream_options` asks for the counts of a stream. Without it some never say them; a few refuse it.
    public var asksForStreamUsage = true
    /// The word with which a model must ask for some tool.
    public var requiredToolChoice = RequiredToolChoice.required
    /// Whether a JSON Schema is taken. Where not, any JSON object is asked for and the schema is told in words.
    public var takesJSONSchema = true
    /// Whether an assistant's reasoning goes back with the tool calls that it led to.
    public var replaysReasoning = false
    /// Whether the server knows the role `developer`. Many chat templates skip such a message without an error.
    public var takesDeveloperRole = false
    public var toolCallIDs = ToolCallIDForm.any

    init() {}
}

/// The most specific `tool_choice` that a model takes. The router emulates the more specific ones.
public enum ToolChoiceSupport: String, Sendable, Hashable, CaseIterable {
    case automatic = "auto"
    case required, named
}

public enum OutputLimitField: String, Sendable, Hashable, CaseIterable {
    case maxTokens = "max_tokens"
    case maxCompletionTokens = "max_completion_tokens"
}

public enum SeedField: String, Sendable, Hashable, CaseIterable {
    case seed
    case randomSeed = "random_seed"
}

public enum RequiredToolChoice: String, Sendable, Hashable, CaseIterable {
    case required, any
}

/// Which ids of tool calls a server takes. Those that another provider made are changed to fit, always to the same.
public enum ToolCallIDForm: String, Sendable, Hashable, CaseIterable {
    case any
    /// Letters, digits, `_` and `-`.
    case token
    /// Exactly nine letters and digits.
    case nineCharacters = "nine_characters"
}
