import LoopbackClient
import NIOCore
import NIOHTTP1
import Testing

@testable import provider_sim

@Suite("The stand-in is steered and read while it runs")
struct ControlTests {
    private static let path = "/openai/v1/chat/completions"
    private static let body = #"{"model":"m","messages":[{"role":"user","content":"hello"}]}"#

    @Test("calls are counted by how they ended and by key, and begin at zero again")
    func counts() async throws {
        try await Stand.run { stand in
            try await stand.behave("openai", #"{"faults":[{"kind":"status","skip":1,"first":2}]}"#)
            var statuses: [Int] = []
            for key in ["a", "a", "b", "b", nil] {
                statuses.append(try await stand.ask(Self.path, Self.body, key: key).status)
            }
            #expect(statuses == [200, 500, 500, 200, 401])
            let counts = try await stand.control("openai")
            let names = ["calls", "completed", "faulted", "refused", "cancelled", "in_flight", "max_in_flight"]
            #expect(names.map { counts[$0]?.integer } == [5, 2, 2, 1, 0, 0, 1])
            #expect(counts["by_key"]?.text == #"{"a":2,"b":2}"#)
            let calls = try await stand.control("openai/calls").array
            #expect(
                calls?.compactMap { $0["outcome"]?.string } == [
                    "completed", "status", "status", "completed", "refused",
                ])
            #expect(try await stand.control("openai/last")["body"]?.string == Self.body)
            #expect(try await stand.control("")["openai"]?["calls"]?.integer == 5)
            _ = try await stand.ask("/control/openai", "", method: "DELETE")
            #expect(try await stand.control("openai")["calls"]?.integer == 0)
            #expect(try await stand.ask(Self.path, Self.body).status == 200)
        }
    }

    @Test("a share of the calls is the same for the same seed")
    func share() throws {
        func outcomes() throws -> [Bool] {
            let provider = Provider("p", seed: 7, behaviour: Behaviour())
            provider.behave(try Behaviour(try #require(JSON(#"{"faults":[{"kind":"hang","share":0.3}]}"#))))
            let request = Request(head: .init(version: .http1_1, method: .POST, uri: "/"), body: .init())
            return (0..<1_000).map { _ in
                provider.begin(request, key: nil, model: "", isStreamed: false, milliseconds: 0).fault != nil
            }
        }
        let first = try outcomes()
        #expect(try first == outcomes())
        #expect(250...350 ~= first.count { $0 })
    }

    @Test("a test may say what the model answers, call after call, before it speaks for itself")
    func replies() async throws {
        try await Stand.run { stand in
            let replies = #"[{"tool":"look","arguments":{"at":"a"}},{"text":"\"So.\""}]"#
            try await stand.behave("*", #"{"replies":\#(replies)}"#)
            for (path, body) in [(Self.path, Self.body), ("/cohere/v2/chat", Self.body)] {
                var said: [String] = []
                for _ in 0..<3 { said.append(try await stand.ask(path, body).text) }
                #expect(said[0].contains(#""look""#) && said[0].contains(#"{\"at\":\"a\"}"#), "\(said[0])")
                #expect(said[1].contains(#"\"So.\""#) && !said[2].contains("So."))
            }
        }
    }

    @Test("the wrong key, a missing field and an unknown path are refused as the vendor does")
    func refusals() async throws {
        try await Stand.run { stand in
            try await stand.behave("openai", #"{"key":"right"}"#)
            #expect(try await stand.ask(Self.path, Self.body, key: "wrong").status == 401)
            #expect(try await stand.ask(Self.path, Self.body, key: "right").status == 200)
            let limit = try await stand.ask("/anthropic/v1/messages", Self.body)
            #expect(limit.status == 400 && limit.json?.at("error.type")?.string == "invalid_request_error")
            #expect(try await stand.ask("/cohere/v2/chat", #"{"model":"m"}"#).status == 400)
            #expect(try await stand.ask("/groq/openai/v1/responses", Self.body).status == 404)
            #expect(try await stand.ask("/ollama/api/chat", Self.body, key: nil).status == 200)
        }
    }

    @Test("a body may have a mebibyte and no more")
    func size() async throws {
        try await Stand.run { stand in
            let room = Limits.bodyBytes - Self.body.utf8.count
            #expect(try await stand.ask(Self.path, Self.body + String(repeating: " ", count: room)).status == 200)
            let long = try await stand.ask(Self.path, Self.body + String(repeating: " ", count: room + 1))
            #expect(long.status == 413 && long.json?.at("error.message") != nil)
        }
    }

    @Test("requests that come together are answered in turn, up to a limit")
    func pipeline() async throws {
        try await Stand.run { stand in
            try await stand.behave("openai", #"{"latency_ms":1}"#)
            let connection = try await stand.connect()
            let request = stand.request(Self.path, Self.body)
            try await connection.send(String(repeating: request, count: Limits.waitingRequests + 1))
            for _ in 0...Limits.waitingRequests { #expect(await connection.response()?.status == 200) }
            try await stand.behave("openai", #"{"faults":[{"kind":"hang"}]}"#)
            try await connection.send(String(repeating: request, count: Limits.waitingRequests + 2))
            #expect(await connection.response() == nil)
        }
    }

    @Test("only the last thousand calls are remembered, and only a thousand keys are told apart")
    func memory() throws {
        var log = CallLog()
        for number in 0..<Limits.rememberedCalls + 5 {
            let call = CallLog.Call(
                milliseconds: number, key: "\(number)", isStreamed: false, model: "", outcome: .inFlight, inFlight: 0)
            #expect(log.begin(call) == number)
        }
        log.end(0, isRefused: false, isCancelled: false, wasFaulted: false)
        let calls = try #require(JSON(log.list)?.array)
        #expect(calls.count == Limits.rememberedCalls && calls.first?["at_ms"]?.integer == 5)
        #expect(calls.allSatisfy { $0["outcome"]?.string == "in_flight" })
        #expect(JSON(log.summary)?.at("by_key.other")?.integer == 5)
        let table = ProviderTable(seed: 1)
        for number in 0..<Limits.providers { #expect(table["\(number)"] != nil) }
        #expect(table["one more"] == nil && table["0"] != nil)
    }

    @Test("what a behaviour, a schema and a vector may be has an end")
    func ends() throws {
        func behaviour(_ text: String) throws -> Behaviour { try Behaviour(try #require(JSON(text))) }
        for (name, limit) in [("tokens", Limits.tokens), ("latency_ms", Limits.milliseconds)] {
            _ = try behaviour(#"{"\#(name)":\#(limit)}"#)
            #expect(throws: ControlError.self) { try behaviour(#"{"\#(name)":\#(limit + 1)}"#) }
        }
        let faults = Array(repeating: #"{"kind":"hang"}"#, count: Limits.faults)
        #expect(try behaviour(#"{"faults":[\#(faults.joined(separator: ","))]}"#).faults.count == Limits.faults)
        #expect(throws: ControlError.self) {
            try behaviour(#"{"faults":[\#((faults + faults.prefix(1)).joined(separator: ","))]}"#)
        }
        let replies = Array(repeating: #"{"text":""}"#, count: Limits.replies)
        #expect(try behaviour(#"{"replies":[\#(replies.joined(separator: ","))]}"#).replies.count == Limits.replies)
        #expect(throws: ControlError.self) {
            try behaviour(#"{"replies":[\#((replies + replies.prefix(1)).joined(separator: ","))]}"#)
        }
        let (text, limit) = (JSON.string("a"), Limits.dimensions)
        #expect(try Embeddings(model: text, input: text, dimensions: .integer(limit)).dimensions == limit)
        #expect(throws: Refusal.self) { try Embeddings(model: text, input: text, dimensions: .integer(limit + 1)) }
        let endless = try #require(JSON(##"{"$ref":"#","type":"array"}"##))
        #expect(SchemaExample.text(for: endless) == "null")
    }

    @Test(
        "a behaviour that is misspelt is refused with what is right",
        arguments: [
            #"{"latency":1}"#, #"{"latency_ms":-1}"#, #"{"tokens":"4"}"#, #"{"faults":{}}"#, #"{"faults":[{}]}"#,
            #"{"replies":[{"text":"a","tool":"b"}]}"#, #"{"replies":[{}]}"#, #"{"faults":[{"kind":"nothing"}]}"#,
            #"{"faults":[{"kind":"status","body":"key"}]}"#, "[]", "",
            #"{"faults":[{"kind":"hang","share":2}]}"#, #"{"faults":[{"kind":"status","retry_after":"soon"}]}"#,
            #"{"faults":[{"kind":"status","retry_after":"ms:x"}]}"#, #"{"faults":[{"kind":"status","status":200}]}"#,
        ])
    func misspelt(behaviour: String) async throws {
        try await Stand.run { stand in
            let reply = try await stand.ask("/control/openai", behaviour, method: "PUT")
            #expect(reply.status == 400 && reply.json?["error"]?.string != nil)
        }
    }
}
