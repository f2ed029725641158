import JSON
import Testing

@testable import Providers

@Suite("Requests are adapted to the model")
struct AdaptationTests {
    private let tools = ["a", "b"].map { ToolDefinition(name: $0, description: "", parameters: ["type": "object"]) }

    private func sent(to name: String, _ change: (inout ChatRequest) -> Void) throws -> (
        body: JSONValue, dropped: [String]
    ) {
        var request = question
        change(&request)
        let provider = try shipped(name)
        let adapted = try AdaptedRequest(request, for: provider, quirks: provider.quirks)
        return (provider.dialect.wire.body(adapted.request, for: provider, isStream: false), adapted.dropped)
    }

    @Test("stop sequences are withheld from models that reject them", arguments: ["openai", "grok"])
    func stop(name: String) throws {
        let (body, dropped) = try sent(to: name) { $0.stop = ["END"] }
        #expect(body["stop"] == nil && dropped.isEmpty)
        #expect(try sent(to: "groq") { $0.stop = ["END"] }.body["stop"] == ["END"])
    }

    @Test("a tool choice that a model lacks is emulated")
    func toolChoice() throws {
        let kimi = try sent(to: "kimi") { ($0.tools, $0.toolChoice, $0.temperature) = (tools, .function("b"), 0.2) }
        #expect(kimi.body["tool_choice"] == "required" && kimi.body["tools"]?.arrayValue?.count == 1)
        #expect(kimi.body["temperature"] == nil && kimi.dropped == ["temperature"])
        let deepseek = try sent(to: "deepseek") { ($0.tools, $0.toolChoice) = (tools, .required) }
        #expect(deepseek.body["tool_choice"] != "required" && deepseek.dropped == ["tool_choice"])
        #expect(deepseek.body["messages"]?[0]?["content"]?.stringValue?.contains("one of these tools: a, b") == true)
    }

    @Test("reasoning is switched off only beside tools")
    func reasoningEffort() throws {
        #expect(try sent(to: "openai") { $0.tools = tools }.body["reasoning_effort"] == "none")
        #expect(try sent(to: "openai") { _ in }.body["reasoning_effort"] == nil)
    }

    @Test("a model without tool support gets an agent's request without tools, and a client's not at all")
    func noTools() throws {
        #expect(try sent(to: "ollama") { ($0.tools, $0.toolsAreOptional) = (tools, true) }.body["tools"] == nil)
        #expect(throws: ProviderFailure.refused(.unsupported, "the model does not support tools")) {
            try sent(to: "ollama") { $0.tools = tools }
        }
    }

    @Test("an agent's last call requests the schema, also where it cannot accompany tools")
    func lastCall() throws {
        let body = try sent(to: "groq") {
            ($0.tools, $0.toolsAreOptional, $0.toolChoice) = (tools, true, .none)
            $0.format = .jsonSchema(name: "n", schema: ["type": "object"])
        }.body
        #expect(body["tools"] == nil && body["response_format"]?["type"] == "json_schema")
    }

    @Test("a prompt that Ollama would cut is rejected")
    func context() throws {
        #expect(throws: ProviderFailure.self) {
            try sent(to: "ollama") { $0.messages[0].text = String(repeating: "word ", count: 8_000) }
        }
    }

    @Test("Cohere gets top_p in its range, and no format beside tools")
    func cohere() throws {
        let (body, dropped) = try sent(to: "cohere") { ($0.topP, $0.tools, $0.format) = (1, tools, .json) }
        #expect(body["p"] == 0.99 && body["response_format"] == nil && dropped == ["response_format"])
    }

    @Test("Anthropic gets no blank text or stop, and closed schemas without bounds")
    func anthropic() throws {
        let schema: JSONValue = ["type": "object", "properties": ["minimum": ["type": "number", "minimum": 0]]]
        let body = try sent(to: "anthropic") {
            $0.messages[0].parts.append(.text(" \n"))
            ($0.stop, $0.format) = (["\n", "END"], .jsonSchema(name: "n", schema: schema))
        }.body
        #expect(body["stop_sequences"] == ["END"] && body["messages"]?[0]?["content"]?.arrayValue?.count == 1)
        let closed = body["output_config"]?["format"]?["schema"]
        #expect(closed?["additionalProperties"] == false)
        #expect(closed?["properties"] == ["minimum": ["type": "number", "description": "minimum: 0"]])
        let open = try sent(to: "anthropic") { $0.format = .jsonSchema(name: "n", schema: ["type": "object"]) }
        #expect(open.body["output_config"] == nil && open.dropped == ["response_format"])
    }

    @Test("only Gemini gets its thought signature back, and no $ref as a member")
    func gemini() throws {
        let id = SignedCallID(id: "c1", signature: "c2ln+/=").text
        let turns = [
            ChatMessage(.assistant, "", toolCalls: [ToolCall(id: id, name: "a", arguments: "{}")]),
            ChatMessage(.tool, ##"{"$ref":"#/x"}"##, toolCallID: id),
        ]
        let contents = try sent(to: "gemini") { $0.messages += turns }.body["contents"]
        #expect(contents?[1]?["parts"]?[0]?["thoughtSignature"] == "c2ln+/=")
        #expect(contents?[2]?["parts"]?[0]?["functionResponse"]?["response"] == ["result": ##"{"$ref":"#/x"}"##])
        #expect(try sent(to: "openai") { $0.messages += turns }.body["messages"]?[2]?["tool_call_id"] == "c1")
    }

    @Test("further parameters reach only a provider of the client's dialect")
    func extras() throws {
        let extras = ExtraParameters(dialect: .openAIChat, members: [.init(name: "presence_penalty", value: 1)])
        #expect(try sent(to: "groq") { $0.extras = extras }.body["presence_penalty"] == 1)
        let other = try sent(to: "anthropic") { $0.extras = extras }
        #expect(other.body["presence_penalty"] == nil && other.dropped == ["presence_penalty"])
    }

    @Test("an agent's token limit leaves room for reasoning")
    func reasoningRoom() throws {
        #expect(try sent(to: "openai") { $0.answerTokens = 1_500 }.body["max_completion_tokens"] == 17_500)
    }

    @Test("cached input, long prompts and embeddings have their own prices")
    func prices() throws {
        let grok = try shipped("grok").price
        #expect(grok.cost(of: TokenUsage(input: 100_000, output: 0, cachedInput: 80_000)) == MicroUSD(80_000))
        #expect(grok.cost(of: TokenUsage(input: 300_000, output: 1_000)) == MicroUSD(1_212_000))
        #expect(
            try shipped("cohere").embeddingPrice.cost(of: TokenUsage(input: 1_000_000, output: 0)) == MicroUSD(120_000))
    }
}
