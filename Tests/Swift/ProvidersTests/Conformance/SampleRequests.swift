import JSON

@testable import Providers

/// The requests whose wire form every file shows.
enum SampleRequests {
    static let schema: JSONValue = [
        "type": "object", "properties": ["city": ["type": "string"]], "required": ["city"],
        "additionalProperties": false,
    ]

    static let question = ChatRequest([ChatMessage(.system, "Be brief."), ChatMessage(.user, "Häh/\"?\n")])

    /// Everything that a request can have, in the middle of a conversation with tools.
    static let tools = ChatRequest(
        [
            ChatMessage(.system, "Be brief."), ChatMessage(.user, "Weather in Köln?"),
            ChatMessage(
                .assistant, "",
                toolCalls: [ToolCall(id: "functions.weather:0", name: "weather", arguments: #"{"city":"Köln"}"#)],
                reasoning: "I must look."),
            ChatMessage(.tool, "12 °C", toolCallID: "functions.weather:0"), ChatMessage(.user, "And in Bonn?"),
        ],
        tools: [ToolDefinition(name: "weather", description: "The weather now", parameters: schema)],
        toolChoice: .required, maximumOutputTokens: 100, temperature: 0.2, topP: 0.9, stop: ["END"], seed: 7)

    static let json = ChatRequest([ChatMessage(.user, "Where is the cathedral?")], format: .json)
    static let structured = ChatRequest(
        [ChatMessage(.user, "Where is the cathedral?")], format: .jsonSchema(name: "place", schema: schema))

    static let vectors = EmbeddingRequest(["one", "two"], dimensions: 256)
}
