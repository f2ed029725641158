import JSON
import LoopbackClient
import LoopbackServer
import Providers
import RaftServer
import Synchronization
import Testing

@testable import APICore

@Suite("The cluster as a model of the OpenAI API")
struct ChatTests {
    @Test("a whole answer comes with its model, tokens, provider and price, without a quorum too")
    func whole() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(200, ProviderSays.hello)
            return .keep
        }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            node.cluster.behaviour.withLock { ($0.proposeError, $0.readError) = (.noQuorum, .noQuorum) }
            let reply = try await node.chat()
            #expect(reply.status == 200 && reply.headers["content-type"] == "application/json")
            #expect(reply.json["object"]?.stringValue == "chat.completion")
            #expect(reply.json["model"]?.stringValue == "exact")
            let choice = try #require(reply.json["choices"]?.array?.first)
            #expect(choice["message"]?["role"]?.stringValue == "assistant")
            #expect(choice["message"]?["content"]?.stringValue == "hello")
            #expect(choice["finish_reason"]?.stringValue == "stop")
            #expect(reply.json["usage"]?["total_tokens"]?.integer == 110)
            #expect(reply.headers["x-amas-provider"] == "a" && reply.headers["x-amas-attempts"] == "1")
            #expect(reply.headers["x-amas-cost-usd"] == "0.11")
        }
    }

    @Test("what a client asks reaches the provider: roles, parts, tools, results, format and limits")
    func request() async throws {
        let asked = Mutex<[UInt8]>([])
        let server = try LoopbackServer { connection, request in
            asked.withLock { $0 = request.body }
            try connection.respond(
                200,
                #"{"choices":[{"message":{"content":null,"tool_calls":[{"id":"c2","type":"function","function":{"name":"now","arguments":"{}"}}]},"finish_reason":"tool_calls"}]}"#
            )
            return .keep
        }
        defer { server.stop() }
        let body = #"""
            {"model":"a","messages":[
                {"role":"developer","content":"be brief"},
                {"role":"user","name":"eve","content":[{"type":"text","text":"what "},{"type":"text","text":"time?"}]},
                {"role":"assistant","content":null,"tool_calls":[{"id":"c1","type":"function","function":{"name":"now","arguments":"{}"}}]},
                {"role":"tool","tool_call_id":"c1","content":"noon"}],
            "tools":[{"type":"function","function":{"name":"now","strict":true,"parameters":{"type":"object","properties":{}}}}],
            "tool_choice":"required","parallel_tool_calls":true,"max_completion_tokens":7,"temperature":0.5,"stop":"x",
            "seed":null,"user":"u","store":false,"response_format":{"type":"json_object"}}
            """#
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let reply = try await node.post("/v1/chat/completions", body)
            let message = try #require(reply.json["choices"]?.array?.first?["message"])
            #expect(message["content"]?.isNull == true)
            #expect(message["tool_calls"]?.array?.first?["function"]?["name"]?.stringValue == "now")
        }
        let sent = try JSONReader.read(asked.withLock { $0 })
        let messages = try #require(sent["messages"]?.array)
        #expect(messages.map { $0["role"]?.stringValue } == ["system", "user", "assistant", "tool"])
        #expect(messages[1]["content"]?.array?.map { $0["text"]?.stringValue } == ["what ", "time?"])
        #expect(messages[2]["tool_calls"]?.array?.first?["id"]?.stringValue == "c1")
        #expect(messages[3]["tool_call_id"]?.stringValue == "c1")
        #expect(sent["tool_choice"]?.stringValue == "required" && sent["tools"]?.array?.count == 1)
        #expect(sent["tools"]?.array?.first?["function"]?["strict"]?.bool == true)
        #expect(sent["response_format"]?["type"]?.stringValue == "json_object")
        #expect((sent["max_tokens"] ?? sent["max_completion_tokens"])?.integer == 7)
    }

    @Test("a client that wants one tool at a time gets the first", arguments: [true, false])
    func oneTool(isStream: Bool) async throws {
        let calls = (0..<2).map {
            #"{"index":\#($0),"id":"c\#($0)","type":"function","function":{"name":"tool\#($0)","arguments":"{}"}}"#
        }.joined(separator: ",")
        let message = #""\#(isStream ? "delta" : "message")":{"tool_calls":[\#(calls)]}"#
        let answer = #"{"choices":[{\#(message),"finish_reason":"tool_calls"}]}"#
        let server = try LoopbackServer { connection, _ in
            guard isStream else {
                try connection.respond(200, answer)
                return .keep
            }
            let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
            try connection.write(head + "data: \(answer)\n\ndata: [DONE]\n\n")
            return .close
        }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            for (isParallel, count) in [(true, 2), (false, 1)] {
                let reply = try await node.chat(#""stream":\#(isStream),"parallel_tool_calls":\#(isParallel)"#)
                #expect(reply.status == 200 && reply.text.contains("tool0"))
                #expect(reply.text.contains("tool1") == (count == 2))
            }
        }
    }

    @Test("a prompt may be as long as the configured limit, and no longer")
    func longPrompt() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(200, ProviderSays.hello)
            return .keep
        }
        defer { server.stop() }
        try await TestNode.run(
            router: .testing([testProvider("a", at: server)]), configure: { $0.limits.promptBytes = 4 << 20 }
        ) { node async throws in
            let empty = #"{"messages":[{"role":"user","content":""}]}"#
            let room = (4 << 20) - empty.utf8.count
            for (count, status) in [(room, 200), (room + 1, 413)] {
                let text = String(repeating: "a", count: count)
                let body = empty.replacing(#""content":"""#, with: #""content":"\#(text)""#)
                #expect(try await node.post("/v1/chat/completions", body).status == status)
            }
        }
    }

    @Test("where nobody makes vectors, the answer says what to configure")
    func noEmbeddings() async throws {
        let server = try LoopbackServer { _, _ in .close }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let reply = try await node.post("/v1/embeddings", #"{"input":"x"}"#)
            #expect(reply.status == 503 && reply.json["error"]?["code"]?.stringValue == "no_provider_available")
            #expect(reply.json["error"]?["message"]?.stringValue?.contains("embedding_model") == true)
        }
    }

    @Test(
        "what would change the kind of answer, or cannot be read, is refused by the name of its field",
        arguments: [
            (#""n":2"#, "n"), (#""logprobs":true"#, "logprobs"), (#""modalities":["text","audio"]"#, "modalities"),
            (#""functions":[]"#, "functions"), (#""stream":1"#, "stream"), (#""temperature":"hot""#, "temperature"),
            (#""max_tokens":0"#, "max_tokens"), (#""tool_choice":"some""#, "tool_choice"),
            (#""response_format":{"type":"xml"}"#, "response_format.type"),
            (#""tools":[{"type":"custom"}]"#, "tools[0]"), (#""stop":[1]"#, "stop"),
        ])
    func refusals(member: String, field: String) async throws {
        try await TestNode.run { node async throws in
            let reply = try await node.chat(member)
            #expect(reply.status == 400 && reply.fields == [field])
            #expect(reply.json["error"]?["param"]?.stringValue == field)
            #expect(reply.json["error"]?["type"]?.stringValue == "invalid_request_error")
            #expect(reply.json["error"]?["message"]?.stringValue?.hasPrefix(field) == true)
        }
    }

    @Test("images are refused, and so are messages that say nothing")
    func messages() async throws {
        try await TestNode.run { node async throws in
            for (message, field) in [
                (#"{"role":"user","content":[{"type":"image_url","image_url":{"url":"x"}}]}"#, "content"),
                (#"{"role":"user"}"#, "content"), (#"{"role":"robot","content":"x"}"#, "role"),
                (#"{"role":"tool","content":"x"}"#, "tool_call_id"),
            ] {
                let reply = try await node.post("/v1/chat/completions", #"{"messages":[\#(message)]}"#)
                #expect(reply.status == 400 && reply.fields == ["messages[0].\(field)"])
            }
            #expect(try await node.post("/v1/chat/completions", "{}").fields == ["messages"])
        }
    }
}
