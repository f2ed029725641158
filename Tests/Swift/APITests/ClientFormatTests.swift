import JSON
import LoopbackClient
import LoopbackServer
import Providers
import Testing

/// `Tests/EndToEnd/Models/sdks` runs the vendors' SDKs against these routes; these tests cover what their examples do not.
@Suite("The Responses and Messages APIs")
struct ClientFormatTests {
    private static let requests = [
        ("/v1/responses", #""input":"hi""#),
        ("/v1/messages", #""max_tokens":9,"messages":[{"role":"user","content":"hi"}]"#),
    ]

    /// Runs `body` against a node whose provider streams `stream`, and returns the provider's last request.
    @discardableResult
    private func withNode(
        answer: String = ProviderSays.hello, stream: String = "", settings: RouterSettings = RouterSettings(),
        _ body: @Sendable (TestNode) async throws -> Void
    ) async throws -> JSONValue? {
        let asked = Journal<JSONValue?>()
        let server = try LoopbackServer { connection, request in
            asked.add(JSONValue.read(request.body))
            if stream.isEmpty {
                try connection.respond(200, answer)
            } else {
                try connection.write(ProviderSays.streamHead + stream)
            }
            return .close
        }
        defer { server.stop() }
        let providers = try ["a", "b"].map { try testProvider($0, at: server) }
        try await TestNode.run(router: .testing(providers, settings: settings)) { try await body($0) }
        return asked.events.last ?? nil
    }

    private func events(_ reply: HTTPReply) -> [JSONValue] {
        reply.text.split(separator: "\n").filter { $0.hasPrefix("data: ") }
            .compactMap { JSONValue.read(Array($0.utf8.dropFirst(6))) }
    }

    @Test(
        "a conversation with a tool call and an image becomes the same provider request",
        arguments: [
            (
                "/v1/responses",
                #"""
                {"instructions":"be brief","input":[
                {"role":"user","content":[{"type":"input_text","text":"a\u0000b"},{"type":"input_image","image_url":"data:image/png;base64,AAAA"}]},
                {"type":"function_call","call_id":"c1","name":"now","arguments":"{}"},
                {"type":"function_call_output","call_id":"c1","output":"noon"}],
                "tools":[{"type":"function","name":"now"},{"type":"function","name":"other"}],
                "tool_choice":{"type":"allowed_tools","mode":"required","tools":[{"type":"function","name":"now"}]}}
                """#
            ),
            (
                "/v1/messages",
                #"""
                {"system":"be brief","max_tokens":9,"messages":[
                {"role":"user","content":[{"type":"text","text":"a\u0000b"},{"type":"image","source":{"type":"base64","media_type":"image/png","data":"AAAA"}}]},
                {"role":"assistant","content":[{"type":"tool_use","id":"c1","name":"now","input":{}}]},
                {"role":"user","content":[{"type":"tool_result","tool_use_id":"c1","content":"noon"}]}],
                "tools":[{"name":"now","input_schema":{"type":"object"}}],"tool_choice":{"type":"any"}}
                """#
            ),
        ])
    func translation(path: String, body: String) async throws {
        let sent = try await withNode { node async throws in #expect(try await node.post(path, body).status == 200) }
        let messages = try #require(sent?["messages"]?.arrayValue)
        #expect(messages.map { $0["role"] } == ["system", "user", "assistant", "tool"])
        let image: JSONValue = ["type": "image_url", "image_url": ["url": "data:image/png;base64,AAAA"]]
        #expect(messages[1]["content"] == [["type": "text", "text": "a\u{0}b"], image])
        #expect(messages[2]["tool_calls"]?[0]?["id"] == "c1" && messages[3]["content"] == "noon")
        #expect(sent?["tools"]?.arrayValue?.count == 1 && sent?["tool_choice"] == "required")
    }

    @Test("a stream that reaches the client's limit ends as such")
    func length() async throws {
        try await withNode(stream: ProviderSays.piece("he") + ProviderSays.piece("llo") + ProviderSays.streamEnd) {
            node in
            let responses = events(
                try await node.post("/v1/responses", #"{"input":"hi","stream":true,"max_output_tokens":9}"#))
            #expect(responses.map { $0["sequence_number"] } == responses.indices.map { .integer(Int64($0)) })
            #expect(responses.compactMap { $0["delta"]?.stringValue } == ["he", "llo"])
            let response = responses.last?["response"]
            #expect(responses.last?["type"] == "response.incomplete" && response?["usage"]?["total_tokens"] == 110)
            #expect(response?["output"]?[0]?["content"]?[0]?["text"] == "hello")
            let messages = events(try await node.post("/v1/messages", #"{\#(Self.requests[1].1),"stream":true}"#))
            #expect(messages.compactMap { $0["delta"]?["text"] } == ["he", "llo"])
            #expect(messages.compactMap { $0["delta"]?["stop_reason"] } == ["max_tokens"])
        }
    }

    @Test("an interrupted stream ends with an error", arguments: requests)
    func interruption(path: String, members: String) async throws {
        try await withNode(stream: ProviderSays.piece("he")) { node in
            let types = events(try await node.post(path, #"{\#(members),"stream":true}"#)).map { $0["type"] }
            #expect(types.last == "error" && !types.contains("message_stop") && !types.contains("response.completed"))
        }
    }

    @Test("a refusal is reported as one in each API")
    func refusal() async throws {
        let answer = #"{"choices":[{"message":{"content":null,"refusal":"No."},"finish_reason":"stop"}]}"#
        try await withNode(answer: answer) { node in
            var replies = [JSONValue.read(try await node.chat().body)]
            for (path, members) in Self.requests {
                replies.append(JSONValue.read(try await node.post(path, "{\(members)}").body))
            }
            #expect(replies[0]?["choices"]?[0]?["message"]?["refusal"] == "No.")
            #expect(replies[1]?["output"]?[0]?["content"] == [["type": "refusal", "refusal": "No."]])
            #expect(replies[2]?["stop_reason"] == "refusal")
        }
    }

    @Test("an alias selects its chain in order, and dropped parameters are named", arguments: requests)
    func aliasAndDropped(path: String, members: String) async throws {
        var settings = RouterSettings()
        settings.aliases = ["gpt-4o": ModelAlias(providers: [ProviderID("b"), ProviderID("a")])]
        try await withNode(settings: settings) { node in
            let reply = try await node.post(path, #"{\#(members),"model":"gpt-4o","new\r\nthing":1}"#)
            #expect(
                reply.headers["x-amas-provider"] == "b" && reply.headers["x-amas-dropped-parameters"] == "new?thing")
        }
    }

    @Test("stored state is refused with the remedy")
    func stateless() async throws {
        let sent = try await withNode { node in
            let reply = try await node.post("/v1/responses", #"{"input":"hi","previous_response_id":"resp_1"}"#)
            #expect(reply.status == 400 && reply.text.contains("send the whole conversation"))
        }
        #expect(sent == nil)
    }
}
