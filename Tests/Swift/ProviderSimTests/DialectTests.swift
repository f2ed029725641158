import Testing

@testable import provider_sim

@Suite("Every vendor is spoken for in its own form")
struct DialectTests {
    private static let vendors = [
        ("cerebras/v1", "usage"), ("nvidia/v1", ""), ("groq/openai/v1", "x_groq.usage"), ("deepseek", "usage"),
        ("codestral/v1", "usage"), ("glm/api/paas/v4", "usage"), ("grok/v1", "usage"), ("kimi/v1", "choices.0.usage"),
        ("qwen/compatible-mode/v1", ""), ("gpt-oss/api/v1", "usage"), ("chutes/v1", ""), ("openai/v1", ""),
        ("mistral/v1", "usage"), ("somebody/else", ""),
    ]
    private static let question = #""model":"m","messages":[{"role":"user","content":"hello"}]"#

    @Test("OpenAI's dialect, whole and streamed, says the same and tells what it used", arguments: vendors)
    func openAI(base: String, usage: String) async throws {
        try await Stand.run { stand in
            let path = "/\(base)/chat/completions"
            let whole = try await stand.ask(path, "{\(Self.question)}")
            let message = try #require(whole.json?.at("choices.0.message"))
            #expect(whole.status == 200 && whole.isWhole && whole.text.hasPrefix("\n") == (base == "deepseek"))
            #expect(message["content"]?.string?.split(separator: " ").count == 16)
            #expect(whole.json?.at("usage.prompt_tokens")?.integer != nil)

            let stream = try await stand.ask(path, "{\(Self.question),\"stream\":true}")
            #expect(stream.isWhole && stream.headers.contains("text/event-stream") && stream.data.last == "[DONE]")
            let chunks = stream.data.dropLast().compactMap { JSON($0) }
            #expect(chunks.count == stream.data.count - 1)
            #expect(
                chunks.compactMap { $0.at("choices.0.delta.content")?.string }.joined().split(separator: " ").count
                    == 16)
            #expect(chunks.filter { $0.at("choices.0.finish_reason")?.string == "stop" }.count == 1)
            let found = chunks.compactMap { $0.at(usage.isEmpty ? "usage" : usage)?["completion_tokens"] }
            #expect(found.count == (usage.isEmpty ? 0 : 1))

            let asked = try await stand.ask(
                path, "{\(Self.question),\"stream\":true,\"stream_options\":{\"include_usage\":true}}")
            #expect(asked.text.contains("\"completion_tokens\":"))
        }
    }

    @Test("what comes between the events is each vendor's own")
    func comments() async throws {
        try await Stand.run { stand in
            let body = "{\(Self.question),\"stream\":true}"
            let deepSeek = try await stand.ask("/deepseek/chat/completions", body)
            #expect(deepSeek.text.hasPrefix(": keep-alive\n\n") && deepSeek.text.contains("reasoning_content"))
            let openRouter = try await stand.ask("/gpt-oss/api/v1/chat/completions", body)
            #expect(openRouter.text.hasPrefix(": OPENROUTER PROCESSING\n\n"))
            #expect(try await stand.ask("/chutes/v1/chat/completions", body).text.hasSuffix("data: [DONE]\r\n\r\n"))
        }
    }

    private static let dialects: [(String, String, String, String, String, String)] = [
        (
            "/gemini/v1beta/models/m:generateContent", "/gemini/v1beta/models/m:streamGenerateContent?alt=sse",
            #""contents":[{"role":"user","parts":[{"text":"hello"}]}]"#, "candidates.0.content.parts.0.text",
            "candidates.0.content.parts.0.text", "usageMetadata.candidatesTokenCount"
        ),
        (
            "/cohere/v2/chat", "/cohere/v2/chat", question, "message.content.0.text", "delta.message.content.text",
            "delta.usage.tokens.output_tokens"
        ),
        (
            "/anthropic/v1/messages", "/anthropic/v1/messages", question + #","max_tokens":100"#, "content.0.text",
            "delta.text", "usage.output_tokens"
        ),
        ("/ollama/api/chat", "/ollama/api/chat", question, "message.content", "message.content", "eval_count"),
    ]

    @Test("the four other dialects, whole and streamed", arguments: dialects)
    func others(
        wholePath: String, streamPath: String, body: String, text: String, delta: String, usage: String
    ) async throws {
        try await Stand.run { stand in
            let whole = try await stand.ask(wholePath, "{\(body),\"stream\":false}")
            #expect(whole.isWhole && whole.json?.at(text)?.string?.split(separator: " ").count == 16)
            let stream = try await stand.ask(streamPath, "{\(body),\"stream\":true}")
            let isLines = wholePath == "/ollama/api/chat"
            #expect(stream.headers.contains(isLines ? "application/x-ndjson" : "text/event-stream"))
            let chunks = (isLines ? stream.text.split(separator: "\n").map(String.init) : stream.data).map { JSON($0) }
            #expect(stream.isWhole && chunks.allSatisfy { $0 != nil })
            #expect(chunks.compactMap { $0?.at(delta)?.string }.joined().split(separator: " ").count == 16)
            #expect(chunks.compactMap { $0?.at(usage)?.integer }.last == 16)
        }
    }

    @Test("a question with tools is answered by a call whose arguments fit, and the tool's result by text")
    func tools() async throws {
        let schema = #"{"type":"object","properties":{"city":{"type":"string"},"days":{"type":"integer"}}}"#
        let tools = #""tools":[{"type":"function","function":{"name":"weather","parameters":\#(schema)}}]"#
        let arguments = #"{"city":"example text","days":1}"#
        try await Stand.run { stand in
            let path = "/openai/v1/chat/completions"
            let whole = try await stand.ask(path, "{\(Self.question),\(tools)}")
            #expect(whole.json?.at("choices.0.message.tool_calls.0.function.arguments")?.string == arguments)
            #expect(whole.json?.at("choices.0.finish_reason")?.string == "tool_calls")
            let stream = try await stand.ask(path, "{\(Self.question),\(tools),\"stream\":true}")
            let pieces = stream.data.compactMap {
                JSON($0)?.at("choices.0.delta.tool_calls.0.function.arguments")?.string
            }
            #expect(pieces.count > 2 && pieces.joined() == arguments)
            let result = #"{"model":"m","messages":[{"role":"tool","tool_call_id":"1","content":"rain"}],\#(tools)}"#
            #expect(try await stand.ask(path, result).json?.at("choices.0.message.content")?.string != nil)
            let none = try await stand.ask(path, "{\(Self.question),\(tools),\"tool_choice\":\"none\"}")
            #expect(none.json?.at("choices.0.message.content")?.string != nil)

            let ollama = try await stand.ask("/ollama/api/chat", "{\(Self.question),\(tools),\"stream\":false}")
            #expect(ollama.json?.at("message.tool_calls.0.function.arguments.days")?.integer == 1)
            let cohere = try await stand.ask("/cohere/v2/chat", "{\(Self.question),\(tools)}")
            #expect(cohere.json?.at("message.tool_calls.0.function.arguments")?.string == arguments)
            let anthropic = #"{\#(Self.question),"max_tokens":99,"tools":[{"name":"w","input_schema":\#(schema)}]}"#
            let use = try await stand.ask("/anthropic/v1/messages", anthropic)
            #expect(use.json?.at("content.0.input.city")?.string == "example text" && use.text.contains("tool_use"))
            let gemini =
                #"{"contents":[{"parts":[{"text":"a"}]}],"tools":[{"functionDeclarations":[{"name":"w","parameters":\#(schema)}]}]}"#
            let call = try await stand.ask("/gemini/v1beta/models/m:generateContent", gemini)
            #expect(call.json?.at("candidates.0.content.parts.0.functionCall.args.city")?.string == "example text")
        }
    }

    @Test("JSON that is asked for fits its schema; a maximum of tokens cuts")
    func formats() async throws {
        let schema = ##"""
            {"$defs":{"A":{"enum":["b"]}},"properties":{
              "a":{"$ref":"#/$defs/A"},"l":{"type":"array","minItems":2,"items":{"type":"boolean"}},
              "e":{"type":"array","items":{"type":"string"}}}}
            """##
        try await Stand.run { stand in
            let format = #""response_format":{"type":"json_schema","json_schema":{"schema":\#(schema)}}"#
            let reply = try await stand.ask("/openai/v1/chat/completions", "{\(Self.question),\(format)}")
            #expect(reply.json?.at("choices.0.message.content")?.string == #"{"a":"b","l":[true,true],"e":[]}"#)
            let short = try await stand.ask("/openai/v1/chat/completions", #"{\#(Self.question),"max_tokens":3}"#)
            #expect(short.json?.at("usage.completion_tokens")?.integer == 3)
            #expect(short.json?.at("choices.0.finish_reason")?.string == "length")
        }
    }

    @Test("the same text gets the same vector, in every dialect that has them")
    func embeddings() async throws {
        let calls = [
            ("/openai/v1/embeddings", #"{"model":"m","input":["a"]}"#, "data.0.embedding"),
            ("/gemini/v1beta/models/m:embedContent", #"{"content":{"parts":[{"text":"a"}]}}"#, "embedding.values"),
            (
                "/gemini/v1beta/models/m:batchEmbedContents", #"{"requests":[{"content":{"parts":[{"text":"a"}]}}]}"#,
                "embeddings.0.values"
            ),
            ("/cohere/v2/embed", #"{"model":"m","texts":["a"],"input_type":"search_query"}"#, "embeddings.float.0"),
            ("/ollama/api/embed", #"{"model":"m","input":"a"}"#, "embeddings.0"),
        ]
        try await Stand.run { stand in
            for (path, body, place) in calls {
                let vector = try await stand.ask(path, body).json?.at(place)?.array
                #expect(
                    vector?.count == 8
                        && vector?.map(\.text)
                            == JSON("[\(Words.vector(8, seed: Words.seed(of: "a".utf8)))]")?.array?.map(\.text),
                    "\(path)")
            }
            #expect(try await stand.ask("/anthropic/v1/embeddings", calls[0].1).status == 404)
        }
    }
}
