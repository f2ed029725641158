public import JSON

/// A tool that a reasoner may ask for, as it is described to the model.
public struct ReasoningTool: Sendable, Hashable {
    public var name: String
    public var summary: String
    /// The JSON schema of its arguments: an object.
    public var schema: JSONValue
    /// Whether it is left out when the model's context is small.
    public var isOptional = false
}

/// What a reasoner asks of a tool. Written by a model: neither the name nor the arguments need exist.
public struct ReasoningCall: Sendable, Hashable, Codable {
    public var id: String
    public var tool: String
    /// JSON text.
    public var arguments: String

    public init(id: String, tool: String, arguments: String) {
        self.id = id
        self.tool = tool
        self.arguments = arguments
    }
}

/// What was said after the question.
public enum ReasoningTurn: Sendable, Hashable {
    /// The model has asked for tools; a result for each call, as delimited data.
    case calls([ReasoningCall], results: [String], reasoning: String? = nil)
    /// The model's answer does not fit; what it was told.
    case misfit(answer: String, objection: String)
}
