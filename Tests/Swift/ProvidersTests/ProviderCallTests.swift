import Egress
import FoundationEssentials
import JSON
import Testing

@testable import Providers

@Suite("One call to a provider")
struct ProviderCallTests {
    private let chat = ChatRequest([ChatMessage(.user, "hello?")])
    private let limits = ProviderLimits()

    private func completion(_ body: String, _ dialect: Dialect = .openAIChat) throws
        -> ProviderCall.Answer<ChatCompletion>
    {
        ProviderCall.completion(
            try reply(200, [], body), from: try provider(dialect), key: nil, limits: limits, now: Date())
    }

    @Test("the call carries the key, the trace and the deadlines that it was given, and shows no key")
    func call() throws {
        let provider = try provider(.openAIChat) {
            $0.apiKeyEnv = ["KEY"]
            $0.caFile = "/ca.pem"
        }
        let deadlines = EgressDeadlines(total: .seconds(9))
        for isStream in [false, true] {
            let request = try ProviderCall.chat(
                chat, to: provider, key: provider.keys.first, isStream: isStream, deadlines: deadlines, limits: limits)
            #expect(request.purpose == .operatorConfigured(provider.endpoint) && request.deadlines == deadlines)
            #expect(request.headers["authorization"] == "Bearer sk-123")
            #expect(request.trust == .authorities(file: "/ca.pem") && !"\(request)".contains("sk-123"))
            #expect(request.maximumResponseBytes == (isStream ? limits.streamBytes : limits.responseBytes))
        }
    }

    @Test(
        "a schema goes out with its fields in their order, in which the model will write them",
        arguments: Dialect.allCases)
    func schemaOrder(dialect: Dialect) throws {
        let schema = #"{"type":"object","properties":{"reasoning":{"type":"string"},"answer":{"type":"string"}}}"#
        let value = try #require(JSONValue.read(Array(schema.utf8)))
        let chats = [
            ChatRequest([ChatMessage(.user, "why?")], format: .jsonSchema(name: "s", schema: value)),
            ChatRequest([ChatMessage(.user, "why?")], tools: [ToolDefinition(name: "f", parameters: value)]),
        ]
        for chat in chats {
            let request = try ProviderCall.chat(
                chat, to: try provider(dialect), key: nil, isStream: false, deadlines: EgressDeadlines(),
                limits: limits)
            #expect(text(request.body).contains(schema))
        }
    }

    @Test(
        "strict arguments are asked for where the dialect has a word for them, and nowhere else",
        arguments: Dialect.allCases)
    func strictTools(dialect: Dialect) throws {
        let tool = ToolDefinition(name: "f", parameters: [:], isStrict: true)
        let request = try ProviderCall.chat(
            ChatRequest([ChatMessage(.user, "why?")], tools: [tool]), to: try provider(dialect), key: nil,
            isStream: false, deadlines: EgressDeadlines(), limits: limits)
        #expect(text(request.body).contains("strict") == [.openAIChat, .openAIResponses].contains(dialect))
    }

    @Test("a provider without an embedding model makes no vectors")
    func noVectors() throws {
        let provider = try provider(.openAIChat)
        #expect(throws: ProviderFailure.refused(.invalid, "p has no embedding model")) {
            try ProviderCall.embeddings(
                EmbeddingRequest(["x"]), to: provider, key: nil, deadlines: EgressDeadlines(),
                limits: limits)
        }
    }

    @Test("an answer without content is a failure that says why, and its cost is known")
    func useless() throws {
        let table = [
            ("stop", "empty_answer"), ("length", "cut_answer"), ("content_filter", "content_policy"),
            ("error", "malformed_response"), ("new", "empty_answer"),
        ]
        for (finish, kind) in table {
            let answer = try completion(
                #"{"choices":[{"message":{"content":""},"finish_reason":"\#(finish)"}],"usage":{"prompt_tokens":7}}"#)
            #expect(Transcript.lines(answer.result)[0].hasPrefix(kind), "\(finish)")
            #expect(answer.usage == TokenUsage(input: 7, output: 0))
        }
    }

    @Test("where the request names texts to stop at, an answer may be empty")
    func emptyAnswer() throws {
        let body = #"{"choices":[{"message":{"content":""},"finish_reason":"stop"}]}"#
        let answer = ProviderCall.completion(
            try reply(200, [], body), from: try provider(.openAIChat), key: nil, mayBeEmpty: .stop, limits: limits,
            now: Date())
        #expect(try answer.result.get().text.isEmpty)
    }

    @Test("a call without an id gets one that every vendor takes, different for each call and each answer")
    func ids() throws {
        func ids(_ created: Int) throws -> [String] {
            let call = #"{"function":{"name":"f","arguments":{}}}"#
            let body = #"{"message":{"tool_calls":[\#(call),\#(call)]},"done":true,"created_at":\#(created)}"#
            return try completion(body, .ollamaChat).result.get().toolCalls.map(\.id)
        }
        let all = try ids(1) + ids(2)
        #expect(Set(all).count == 4)
        #expect(all.allSatisfy { ToolCallIDForm.nineCharacters.fitting($0) == $0 })
    }

    @Test(
        "an answer that is not in the dialect is a failure that another provider may cure",
        arguments: [
            "", "null", "[]", "{}", "hello", "<html>", #"{"choices":[]}"#, #"{"choices":[{}]}"#, #"{"choices":5}"#,
            #"{"message":5}"#, #"{"candidates":[]}"#, #"{"content":5}"#,
            #"{"message":{"content":"half"},"done":false,"finish_reason":"ERROR"}"#,
            openAIAnswer.dropLast(5).description, "\u{0}\u{ff}",
        ])
    func malformed(body: String) throws {
        for dialect in Dialect.allCases {
            let answer = try completion(body, dialect)
            #expect(Transcript.lines(answer.result)[0].hasPrefix("malformed_response: "), "\(dialect)")
        }
    }

    @Test("a server that answers a stream with one whole answer is understood")
    func document() throws {
        let body = "\n" + openAIAnswer.replacing(",\"choices", with: ",\n\"choices")
        for pieces in [[Array(body.utf8)], body.utf8.map { [$0] }] {
            let events = try decoded(pieces, from: provider(.openAIChat)).get()
            #expect(
                events == [
                    .model("exact"), .text("hello"), .finish(.stop), .usage(TokenUsage(input: 100, output: 10)),
                ])
        }
    }
}
