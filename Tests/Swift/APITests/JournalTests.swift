import Access
import JSON
import LoopbackClient
import Testing

@Suite("The journal, large values and resuming")
struct JournalTests {
    /// One task of a worker agent, and the calls of its worker.
    private struct Run {
        let node: TestNode
        let path: String
        var lease = ""

        init(on node: TestNode, parameters: String = "{}", protocol version: Int = 2) async throws {
            self.node = node
            node.cluster.raiseVersion()
            _ = try await node.post("/api/v1/agents", #"{"name":"billing","queue":"q"}"#)
            let task = try await node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"billing","parameters":\#(parameters)}"#)
            path = "/api/v1/tasks/\(try #require(task.json["task_id"]?.stringValue, "\(task.text)"))"
            try await claim(protocol: version)
        }

        /// The lease outlasts the test, which sends no heartbeats.
        @discardableResult
        mutating func claim(protocol version: Int = 2) async throws -> HTTPReply {
            let reply = try await node.post(
                "/api/v1/work/claim", #"{"queues":["q"],"worker":"w","lease_seconds":3600,"protocol":\#(version)}"#)
            lease = try #require(reply.json["jobs"]?.array?.first?["lease"]?.stringValue, "\(reply.text)")
            return reply
        }

        @discardableResult
        func call(_ name: String, _ fields: String = "") async throws -> HTTPReply {
            try await node.post(
                "/api/v1/work/\(name)", #"{"lease":"\#(lease)"\#(fields.isEmpty ? "" : ",")\#(fields)}"#)
        }

        func entries(_ query: String = "") async throws -> [String] {
            try await node.get("\(path)/journal?\(query)").json["entries"]?.array?.map { entry in
                ["kind", "name", "status"].compactMap { entry[$0]?.stringValue }.joined(separator: " ")
            } ?? []
        }

        func fail() async throws {
            try await call("checkpoint", #""name":"rate","value":{"plan":"gold"},"started":0.001,"ended":0.003"#)
            try await call("checkpoint", #""name":"pay","error":{"type":"KeyError","message":"EUR"},"started":0.004"#)
            let line = #"{"number":1,"at":0.002,"logger":"shop","message":"looking up silver"}"#
            try await call("log", #""lines":[\#(line)]"#)
            let error = #"{"message":"no rate","retry":false,"traceback":"File pay.py","forget":["pay"]}"#
            #expect(try await call("complete", #""error":\#(error),"lines":[\#(line)]"#).status == 204)
        }
    }

    @Test("entries come in order and in pages, and a repeated log line once")
    func paging() async throws {
        try await TestNode.run { node async throws in
            let run = try await Run(on: node)
            #expect(try await run.entries() == ["attempt billing running"])
            try await run.fail()
            let all = ["attempt billing failed", "checkpoint rate completed", "log shop", "checkpoint pay failed"]
            #expect(try await run.entries() == all)
            #expect(try await run.entries("kind=log,attempt") == [all[0], all[2]])
            let cursor = try #require(
                try await node.get("\(run.path)/journal?limit=3").json["next_cursor"]?.stringValue)
            #expect(try await run.entries("cursor=\(cursor)") == [all[3]])
            #expect(try await node.get("\(run.path)/journal?kind=prompt_message").status == 400)
        }
    }

    @Test("only those who may control or approve a task see values, log lines and tracebacks")
    func content() async throws {
        try await TestNode.runWithUsers { node async throws in
            let run = try await Run(on: node)
            try await run.fail()
            for (role, seesContent) in [(Role.viewer, false), (.user, false), (.manager, true)] {
                let key = try await node.newcomer(role.rawValue + "1", role)
                let text = try await node.request("GET", "\(run.path)/journal", key: key).text
                #expect(text.contains("rate") && text.contains("no rate"))
                for secret in ["gold", "silver", "pay.py", "EUR"] {
                    #expect(text.contains(secret) == seesContent, "\(secret) for \(role)")
                }
            }
        }
    }

    @Test("a resume gives the next claim the checkpoints and the idempotency key, and refuses what it cannot do")
    func resuming() async throws {
        try await TestNode.run { node async throws in
            var run = try await Run(on: node)
            let key = try await run.call("job").json["idempotency_key"]?.stringValue
            #expect(try await node.post("\(run.path)/resume", "{}").status == 409)
            try await run.fail()
            #expect(try await node.post("\(run.path)/resume", #"{"from":"typo"}"#).status == 422)
            #expect(try await node.post("\(run.path)/resume", #"{"step":"billing"}"#).status == 422)
            #expect(try await node.post("\(run.path)/resume", "{}").status == 202)
            let job = try await run.claim().json["jobs"]?.array?.first
            #expect(key != nil && job?["idempotency_key"]?.stringValue == key && job?["attempt"]?.integer == 2)
            #expect(
                try await run.call("checkpoints").json["checkpoints"]?.array?.map { $0["name"]?.stringValue } == [
                    "rate"
                ])
        }
    }

    @Test("large checkpoints and results go through the file store, and come back unchanged")
    func largeValues() async throws {
        try await TestNode.run { node async throws in
            let run = try await Run(on: node)
            let value = "[\(Array(repeating: #"1.50,"\u0000""#, count: 90_000).joined(separator: ","))]"
            for (content, isStored) in [(value, true), (value, true), ("1", false)] {
                let reply = try await run.call("checkpoint", #""name":"scan","value":\#(content)"#)
                #expect(reply.text.contains(#""stored":\#(isStored)"#))
            }
            #expect(try await run.call("checkpoints").text.contains(#""value_bytes":\#(value.utf8.count)"#))
            #expect(try await run.call("value", #""name":"scan""#).text == value)
            #expect(try await run.call("complete", #""result":\#(value)"#).status == 204)
            #expect(
                try await node.get(run.path).json["result"]?["data_file"]?["bytes"]?.integer.map(Int.init)
                    == value.utf8.count)
            #expect(try await node.get("\(run.path)/data").text == value)
            #expect(try await node.get("\(run.path)/journal").text.contains(#""value_preview":"[1.50,"#))
        }
    }

    @Test("a text that fits the result limit is accepted although its copy in the output does not fit")
    func text() async throws {
        try await TestNode.run { node async throws in
            let run = try await Run(on: node, protocol: 1)
            #expect(
                try await run.call("complete", #""result":"\#(String(repeating: "x", count: 70_000))""#).status == 413)
            let text = String(repeating: "x", count: 60_000)
            #expect(try await run.call("complete", #""result":"\#(text)""#).status == 204)
            #expect(try await node.get(run.path).json["result"]?["data"]?.stringValue == text)
        }
    }

    @Test("large parameters are left out of a claim of protocol 2")
    func deferred() async throws {
        try await TestNode.run { node async throws in
            let part = String(repeating: "x", count: 60_000)
            var run = try await Run(
                on: node, parameters: "{\((0..<5).map { #""p\#($0)":"\#(part)""# }.joined(separator: ","))}")
            try await run.call("complete", #""release":true"#)
            let claim = try await run.claim()
            #expect(claim.text.contains(#""deferred":true"#) && claim.text.utf8.count < 2_000)
            #expect(try await run.call("job").json["parameters"]?["p4"]?.stringValue == part)
        }
    }
}
