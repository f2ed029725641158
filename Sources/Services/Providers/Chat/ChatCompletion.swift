/// A finished answer. A stream ends in the same value.
public struct ChatCompletion: Sendable, Hashable {
    public var text: String
    /// What a reasoning model thought, where the provider shows it. Never part of the answer.
    public var reasoning: String?
    /// Why the model declined, where the provider reports that apart from the text.
    public var refusal: String?
    public var toolCalls: [ToolCall]
    /// The model as the provider names it, which may be more exact than what was asked for.
    public var model: String
    public var finish: FinishReason
    /// Nil where the provider does not say.
    public var usage: TokenUsage?
    /// The provider's own body, if the request was forwarded.
    public var original: [UInt8]?

    public init(
        text: String, reasoning: String? = nil, toolCalls: [ToolCall] = [], model: String, finish: FinishReason,
        usage: TokenUsage?
    ) {
        self.text = text
        self.reasoning = reasoning
        self.toolCalls = toolCalls
        self.model = model
        self.finish = finish
        self.usage = usage
    }

    /// Whether somebody who asked has got something.
    public var hasContent: Bool { !text.isEmpty || !toolCalls.isEmpty || refusal != nil }
}

/// Why a model stopped.
public enum FinishReason: Sendable, Hashable {
    case stop
    /// The limit on output tokens cut the answer.
    case length
    case contentFilter
    case toolCalls
    /// A reason that this version does not know, in the provider's word.
    case other(String)

    static let missing = FinishReason.other("no finish reason")

    /// The name in spans and journals.
    public var name: String {
        switch self {
        case .stop: "stop"
        case .length: "length"
        case .contentFilter: "content_filter"
        case .toolCalls: "tool_calls"
        case .other: "other"
        }
    }
}

/// A piece of an answer that is still being written.
public enum ChatEvent: Sendable, Hashable {
    case text(String)
    case reasoning(String)
    case refusal(String)
    /// Begins the tool call with this number, or adds to its arguments. Numbers count from 0 without gaps.
    case toolCall(index: Int, id: String?, name: String?, arguments: String)
    /// The model as the provider names it.
    case model(String)
    /// Counts so far; a later one replaces it.
    case usage(TokenUsage)
    case finish(FinishReason)
    /// The provider's own message in a forwarded stream. It follows the events that were read from it.
    case original([UInt8])

    /// Of what the model wrote, thoughts included.
    var textBytes: Int {
        switch self {
        case .text(let text), .reasoning(let text), .refusal(let text): text.utf8.count
        case .toolCall(_, _, _, let arguments): arguments.utf8.count
        case .model, .usage, .finish, .original: 0
        }
    }

    /// Whether a reader sees something come, be it a thought: after the first one no other provider takes over.
    var isWord: Bool {
        if case .reasoning(let text) = self { return !text.isEmpty }
        return isContent
    }

    /// Whether it is part of the answer.
    public var isContent: Bool {
        switch self {
        case .text(let text): !text.isEmpty
        case .toolCall, .refusal: true
        case .reasoning, .model, .usage, .finish, .original: false
        }
    }
}

extension ChatCompletion {
    /// An answer of which nothing has come yet.
    public init() { self.init(text: "", model: "", finish: .stop, usage: nil) }

    /// Adds the next piece.
    public mutating func append(_ event: ChatEvent) {
        switch event {
        case .text(let more): text += more
        case .reasoning(let more): reasoning = (reasoning ?? "") + more
        case .refusal(let more): refusal = (refusal ?? "") + more
        case .toolCall(let index, let id, let name, let arguments):
            guard toolCalls.indices.contains(index) else {
                toolCalls.append(ToolCall(id: id ?? "call_\(index)", name: name ?? "", arguments: arguments))
                return
            }
            if let name, toolCalls[index].name.isEmpty { toolCalls[index].name = name }
            toolCalls[index].arguments += arguments
        case .model(let name): model = name
        case .usage(let counts): usage = counts
        case .finish(let reason): finish = reason
        case .original: break
        }
    }
}
