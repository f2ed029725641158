import FoundationEssentials
import Testing

@testable import provider_sim

@Suite("Vendor request rules")
struct VendorRuleTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let path: String
        let body: String
        /// Part of the expected error message; nil if the request is valid.
        let error: String?

        var testDescription: String { "\(path) \(body.prefix(300))" }
    }

    private static let hello = #"{"role":"user","content":"hello"}"#
    private static let tools = #""tools":[{"type":"function","function":{"name":"clock"}}]"#
    private static let named = tools + #","tool_choice":{"type":"function","function":{"name":"clock"}}"#
    private static let required = tools + #","tool_choice":"required""#
    private static let calls = #""role":"assistant","tool_calls":[{"id":"1","function":{"name":"clock"}}]"#
    private static let text = #"{"type":"text","text":"a"}"#
    private static let geminiPath = "/gemini/v1beta/models/m:generateContent"

    private static func chat(
        _ vendor: String, _ members: String = "", model: String = "m", messages: String = hello, error: String? = nil
    ) -> Case {
        let paths = ["cohere": "v2/chat", "anthropic": "v1/messages", "ollama": "api/chat"]
        let rest = members.isEmpty ? "" : "," + members
        return Case(
            path: "/\(vendor)/\(paths[vendor] ?? "v1/chat/completions")",
            body: #"{"model":"\#(model)","max_tokens":99,"messages":[\#(messages)]\#(rest)}"#, error: error)
    }

    private static func user(_ parts: String) -> String { #"{"role":"user","content":[\#(parts)]}"# }

    private static func schema(_ schema: String, error: String? = nil) -> Case {
        chat("anthropic", #""output_config":{"format":{"type":"json_schema","schema":\#(schema)}}"#, error: error)
    }

    private static func gemini(_ parts: String, error: String? = nil) -> Case {
        Case(path: geminiPath, body: #"{"contents":[{"parts":[\#(parts)]}]}"#, error: error)
    }

    private static func call(signed signature: String) -> String {
        #"{"functionCall":{"name":"clock"},"thoughtSignature":"\#(signature)"}"#
    }

    private static func batch(_ vendor: String, _ count: Int, error: String? = nil) -> Case {
        let item = vendor == "gemini" ? #"{"content":{"parts":[{"text":"a"}]}}"# : #""a""#
        let items = repeatElement(item, count: count).joined(separator: ",")
        if vendor == "gemini" {
            return Case(
                path: "/gemini/v1beta/models/m:batchEmbedContents", body: #"{"requests":[\#(items)]}"#, error: error)
        }
        return Case(
            path: "/cohere/v2/embed", body: #"{"model":"m","input_type":"search_query","texts":[\#(items)]}"#,
            error: error)
    }

    static let cases: [Case] = [
        chat("openai", #""stop":["a"]"#, model: "gpt-5-mini", error: "'stop'"),
        chat("openai", #""stop":["a"]"#, model: "gpt-4o"),
        chat("other", #""stop":["a"]"#, model: "gpt-5-mini"),
        chat("openai", tools, model: "gpt-5.6", error: "function tools"),
        chat("openai", tools + #","reasoning_effort":"low""#, model: "gpt-5.6", error: "reasoning_effort"),
        chat("openai", tools + #","reasoning_effort":"none""#, model: "gpt-5.6"),
        chat("openai", tools, model: "gpt-5-mini"),
        chat("grok", #""stop":"a""#, error: "stop"),
        chat("grok"),
        chat("kimi", #""temperature":0"#, error: "temperature"),
        chat("kimi", #""temperature":1.0"#),
        chat("kimi", named, error: "tool_choice"),
        chat("kimi", required),
        chat("kimi", messages: "{\(calls)}", error: "reasoning_content"),
        chat("kimi", messages: #"{\#(calls),"reasoning_content":"plan"}"#),
        chat("deepseek", named, error: "tool_choice"),
        chat("deepseek", required, error: "tool_choice"),
        chat("deepseek", named + #","thinking":{"type":"disabled"}"#),
        chat("deepseek", required + #","reasoning_effort":"none""#),
        chat("deepseek", messages: "{\(calls)}", error: "reasoning_content"),
        chat("deepseek", messages: #"{\#(calls),"reasoning_content":""}"#),
        chat("cohere", #""p":1"#, error: "p must"),
        chat("cohere", #""p":0.001"#, error: "p must"),
        chat("cohere", #""p":0.01"#),
        chat("cohere", #""p":0.99"#),
        chat("cohere", tools + #","response_format":{"type":"json_object"}"#, error: "response_format"),
        chat("cohere", #""response_format":{"type":"json_object"}"#),
        batch("cohere", 97, error: "96"),
        batch("cohere", 96),
        batch("gemini", 101, error: "100"),
        batch("gemini", 100),
        gemini(#"{"functionResponse":{"response":{"a":[{"$ref":"b"}]}}}"#, error: "$ref"),
        gemini(#"{"functionResponse":{"response":{"output":"{\"$ref\":1}"}}}"#),
        gemini(#"{"functionCall":{"name":"clock"}}"#, error: "thought_signature"),
        gemini(call(signed: "b3RoZXI="), error: "thought_signature"),
        gemini(call(signed: "skip_thought_signature_validator") + #",{"functionCall":{"name":"clock"}}"#),
        chat("anthropic", messages: user(#"{"type":"text","text":"\n\n"}"#), error: "text content"),
        chat("anthropic", messages: #"{"role":"user","content":" "}"#, error: "text content"),
        chat("anthropic", #""system":[{"type":"text","text":""}]"#, error: "text content"),
        chat("anthropic", #""stop_sequences":["END","\n"]"#, error: "stop_sequences"),
        chat("anthropic", #""stop_sequences":["END"]"#),
        schema(#"{"type":"array","items":{"type":"integer","minimum":0}}"#, error: "minimum"),
        schema(#"{"anyOf":[{"type":"number","maximum":1}]}"#, error: "maximum"),
        schema(#"{"properties":{"a":{"type":"object"}},"additionalProperties":false}"#, error: "additionalProperties"),
        schema(#"{"type":"object","properties":{"minimum":{"type":"integer"}},"additionalProperties":false}"#),
        chat("ollama", tools, model: "phi3:mini", error: #"{"error":"phi3:mini does not support tools"}"#),
        chat("ollama", tools, model: "llama3.2"),
        chat("ollama", model: "phi3:mini"),
        // Images, text parts and token arrays.
        chat("openai", messages: user(#"\#(text),\#(text),{"type":"image_url","image_url":{"url":"data:,"}}"#)),
        chat("cohere", messages: user(#"\#(text),\#(text),{"type":"image_url","image_url":{"url":"data:,"}}"#)),
        chat(
            "anthropic", messages: user(#"\#(text),\#(text),{"type":"image","source":{"type":"base64","data":"AAAA"}}"#)
        ),
        chat("ollama", messages: #"{"role":"user","content":"a","images":["AAAA"]}"#),
        gemini(#"{"text":"a"},{"text":"b"},{"inlineData":{"mimeType":"image/png","data":"AAAA"}}"#),
        Case(path: "/openai/v1/embeddings", body: #"{"model":"m","input":[1,2]}"#, error: nil),
    ]

    @Test("a violation gets status 400 and a similar valid request succeeds", arguments: cases)
    func rule(_ example: Case) async throws {
        try await Stand.run { stand in
            let reply = try await stand.ask(example.path, example.body)
            #expect(reply.status == (example.error == nil ? 200 : 400), "\(reply.text)")
            if let error = example.error { #expect(reply.json != nil && reply.text.contains(error), "\(reply.text)") }
        }
    }

    @Test("Gemini accepts the thought signature that it returned")
    func signature() async throws {
        try await Stand.run { stand in
            let body = #"{"contents":[{"parts":[{"text":"a"}]}],"tools":[{"functionDeclarations":[{"name":"clock"}]}]}"#
            let first = try await stand.ask(Self.geminiPath, body)
            let part = try #require(first.json?.at("candidates.0.content.parts.0"))
            #expect(part["thoughtSignature"]?.string != nil)
            #expect(try await stand.ask(Self.geminiPath, Self.gemini(part.text).body).status == 200)
        }
    }

    @Test("Anthropic streams no JSON delta for a call without arguments")
    func emptyArguments() async throws {
        try await Stand.run { stand in
            let request = Self.chat("anthropic", #""stream":true,"tools":[{"name":"clock"}]"#)
            let reply = try await stand.ask(request.path, request.body)
            #expect(reply.text.contains("tool_use") && !reply.text.contains("input_json_delta"))
        }
    }

    @Test("with tools and a schema, a tool result or tool_choice none gets the schema example")
    func toolsAndSchema() async throws {
        let schema = #"{"properties":{"a":{"type":"string"}}}"#
        let members = Self.tools + #","response_format":{"type":"json_schema","json_schema":{"schema":\#(schema)}}"#
        let requests = [
            Self.chat("openai", members, messages: #"{"role":"tool","tool_call_id":"1","content":"noon"}"#),
            Self.chat("openai", members + #","tool_choice":"none""#),
        ]
        try await Stand.run { stand in
            for request in requests {
                let reply = try await stand.ask(request.path, request.body)
                #expect(reply.json?.at("choices.0.message.content")?.string == #"{"a":"example text"}"#)
            }
        }
    }

    @Test("base64 embeddings of token arrays equal the decimal ones")
    func base64() async throws {
        try await Stand.run { stand in
            let members = #""model":"m","input":[[1,2],[3]]"#
            let plain = try await stand.ask("/openai/v1/embeddings", "{\(members)}")
            let packed = try await stand.ask("/openai/v1/embeddings", #"{\#(members),"encoding_format":"base64"}"#)
            let encoded = try #require(packed.json?.at("data.1.embedding")?.string)
            let bytes = try #require(Data(base64Encoded: encoded))
            let numbers: [String] = stride(from: 0, to: bytes.count, by: 4).map { offset in
                let bits = bytes[offset..<offset + 4].reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
                return "\(Double(Float(bitPattern: bits)))"
            }
            let expected = try #require(plain.json?.at("data.1.embedding")?.array).map(\.text)
            #expect(numbers.count == 8 && numbers == expected)
        }
    }
}
