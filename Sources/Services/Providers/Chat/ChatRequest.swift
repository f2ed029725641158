public import JSON

/// What is asked of a model, in no provider's words.
public struct ChatRequest: Sendable, Hashable {
    public var messages: [ChatMessage]
    /// Functions that the model may ask for.
    public var tools: [ToolDefinition]
    public var toolChoice: ToolChoice
    /// The longest answer in tokens, nil for the provider's configured limit.
    public var maximumOutputTokens: Int?
    /// 0 to 2, nil for the model's own default.
    public var temperature: Double?
    /// 0 to 1, nil for the model's own default.
    public var topP: Double?
    /// Texts at which the model stops, at most ``ProviderLimits/stopSequences``.
    public var stop: [String]
    /// Makes answers repeatable where the provider can.
    public var seed: Int?
    public var format: ResponseFormat
    /// Whether a model without tool support may be called without them.
    public var toolsAreOptional: Bool = false
    /// The expected length of the response, where `maximumOutputTokens` is nil. The limit that is sent adds room for
    /// reasoning, and the next provider is tried if it cuts the response.
    public var answerTokens: Int?
    /// The longest response that the caller's budget pays for, where `maximumOutputTokens` is nil.
    var affordableTokens: Int?
    public var extras: ExtraParameters?
    /// The name of `effort`, or the value that a provider requires with tools.
    var reasoningEffort: String?
    public var original: OriginalRequest?
    /// Leaves out everything optional, for a provider that has rejected the request.
    var isMinimal = false
    /// Set for a caller who restores redacted values. Its placeholders then identify each value.
    public var placeholderOwner: String?
    /// The values that redaction has replaced, by placeholder.
    public var redactedValues: [String: String] = [:]
    /// The types of the stored files in the messages. Unlike other content, no note may take their place.
    public var storedFileTypes: Set<String> = []
    /// Whether notes have replaced older stored files, because the request would have been too large.
    public var omitsOlderFiles = false

    public init(
        _ messages: [ChatMessage], tools: [ToolDefinition] = [], toolChoice: ToolChoice = .automatic,
        maximumOutputTokens: Int? = nil, temperature: Double? = nil, topP: Double? = nil, stop: [String] = [],
        seed: Int? = nil, format: ResponseFormat = .text
    ) {
        self.messages = messages
        self.tools = tools
        self.toolChoice = toolChoice
        self.maximumOutputTokens = maximumOutputTokens
        self.temperature = temperature
        self.topP = topP
        self.stop = stop
        self.seed = seed
        self.format = format
    }
}

/// A client's further parameters, which only a provider of the client's dialect receives.
public struct ExtraParameters: Sendable, Hashable {
    public var dialect: Dialect
    public var members: [JSONObject.Member]

    public init(dialect: Dialect, members: [JSONObject.Member]) {
        self.dialect = dialect
        self.members = members
    }
}

/// One message of a conversation.
public struct ChatMessage: Sendable, Hashable {
    public enum Role: String, Sendable, Hashable, Codable, CaseIterable {
        case system, user, assistant
        /// What a tool gave, in answer to a ``ToolCall``.
        case tool
    }

    public var role: Role
    public var parts: [ContentPart]
    /// Of an assistant: the functions that it asked for.
    public var toolCalls: [ToolCall]
    /// Of a tool: the call that it answers.
    public var toolCallID: String?
    /// Of an assistant: what it thought. Some providers want it back while tools are at work.
    public var reasoning: String?
    /// The references of the stored files among its parts, for the journal.
    public var fileReferences: [JSONValue] = []

    public init(
        _ role: Role, _ text: String, toolCalls: [ToolCall] = [], toolCallID: String? = nil, reasoning: String? = nil
    ) {
        self.role = role
        parts = [.text(text)]
        self.toolCalls = toolCalls
        self.toolCallID = toolCallID
        self.reasoning = reasoning
    }

    /// The text parts as paragraphs. Setting it replaces all parts.
    public var text: String {
        get { parts.count == 1 ? parts[0].text ?? "" : parts.compactMap(\.text).joined(separator: "\n\n") }
        set { parts = [.text(newValue)] }
    }
}

/// A function that a model may ask for.
public struct ToolDefinition: Sendable, Hashable {
    /// `[A-Za-z0-9_-]`, at most 64.
    public var name: String
    public var description: String
    /// The JSON Schema of the arguments: an object.
    public var parameters: JSONValue
    /// The model cannot write arguments that break the schema, where the vendor knows how (OpenAI's dialect). Nil leaves it to the vendor.
    public var isStrict: Bool?

    public init(name: String, description: String = "", parameters: JSONValue, isStrict: Bool? = nil) {
        self.name = name
        self.description = description
        self.parameters = parameters
        self.isStrict = isStrict
    }
}

/// Whether the model may, must or must not ask for a tool.
public enum ToolChoice: Sendable, Hashable {
    case automatic, none, required
    case function(String)
}

/// A function that a model asks for.
public struct ToolCall: Sendable, Hashable {
    /// Given back with the result. Made here where the provider gives none.
    public var id: String
    public var name: String
    /// JSON text as the model wrote it: not always valid.
    public var arguments: String

    public init(id: String, name: String, arguments: String) {
        self.id = id
        self.name = name
        self.arguments = arguments
    }
}

/// What the answer must look like. A model may still answer otherwise: the caller checks.
public enum ResponseFormat: Sendable, Hashable {
    case text
    /// Any JSON object.
    case json
    /// JSON that follows a JSON Schema; the name is `[A-Za-z0-9_-]`, at most 64. Strict: the model cannot write anything else, and the
    /// vendor takes only some schemas.
    case jsonSchema(name: String, schema: JSONValue, isStrict: Bool = true)
}
