import ClusterState
import JSON
import LoopbackClient
import Testing

@testable import APICore

@Suite("What clients send, and how slowly")
struct RequestTests {
    private let task = #"{"title":"look at this","task_type":"code_analysis","target":"."}"#

    @Test("bodies, heads, depth, strings and parameters have limits, which the answer names")
    func sizes() async throws {
        try await TestNode.run { node async throws in
            let filler = String(repeating: "a", count: 1 << 20)
            let large = try await node.post("/api/v1/tasks", #"{"title":"\#(filler)"}"#)
            #expect(large.status == 413 && large.problem == "too_large")
            #expect(large.json["detail"]?.stringValue?.contains("1048576") == true)
            let head = try await node.get("/livez", ["X-Filler": String(repeating: "a", count: 17 << 10)])
            #expect(head.status == 431 && head.json["detail"]?.stringValue?.contains("16384") == true)
            let deep = String(repeating: "[", count: 65) + String(repeating: "]", count: 65)
            let nested = try await node.post("/api/v1/tasks", #"{"parameters":\#(deep)}"#)
            #expect(nested.status == 400 && nested.json["detail"]?.stringValue?.contains("64") == true)
            let long = try await node.post("/api/v1/tasks", #"{"title":"\#(filler.prefix(65_537))"}"#)
            #expect(long.status == 422 && long.fields.contains("title"))
            let many = try await node.post("/api/v1/tasks", "[0\(String(repeating: ",0", count: 65_536))]")
            #expect(many.status == 400 && many.json["detail"]?.stringValue?.contains("65536") == true)
            let fields = Dictionary(uniqueKeysWithValues: (0..<101).map { ("X-Field-\($0)", "a") })
            #expect(try await node.get("/livez", fields).problem == "headers_too_large")
            // JSON given for a text parameter grows when its quotes are escaped.
            let quoted = "[" + String(repeating: #""\"\"\"\"\"\"\"\"","#, count: 40_000) + "0]"
            let wide = try await node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"code_analysis","parameters":{"code":\#(quoted)}}"#)
            #expect(wide.status == 413 && wide.fields.contains("parameters"))
            #expect(wide.text.contains("1048576"))
            #expect(node.cluster.state.counts.total == 0)
        }
    }

    /// What begins a request that creates a task, with more header lines.
    private static func postHead(_ lines: String) -> String {
        let fixed = "Host: x\r\nAuthorization: Bearer \(TestNode.key)\r\nContent-Type: application/json"
        return "POST /api/v1/tasks HTTP/1.1\r\n\(fixed)\r\n\(lines)\r\n\r\n"
    }

    @Test("a body without a length is measured as it comes")
    func chunked() async throws {
        try await TestNode.run { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            let head =
                Self.postHead("Transfer-Encoding: chunked")
            try await connection.send(head)
            for part in [task.prefix(20), task.dropFirst(20)] {
                try await connection.send("\(String(part.utf8.count, radix: 16))\r\n\(part)\r\n")
            }
            try await connection.send("0\r\n\r\n")
            #expect(await connection.response()?.status == 201)
            try await connection.send(head)
            let part = String(repeating: " ", count: 1 << 16)
            for _ in 0..<17 { try await connection.send("10000\r\n\(part)\r\n") }
            #expect(await connection.response()?.status == 413)
        }
    }

    @Test("a body that is not JSON by its type is 415, one by its bytes is 400")
    func media() async throws {
        try await TestNode.run { node async throws in
            let form = try await node.post(
                "/api/v1/tasks", "a=b", ["Content-Type": "application/x-www-form-urlencoded"])
            #expect(form.status == 415 && form.problem == "unsupported_media_type")
            let other = try await node.post(
                "/api/v1/tasks", "{}", ["Content-Type": "application/json; charset=utf-16"])
            #expect(other.status == 415)
            let packed = try await node.post("/api/v1/tasks", "{}", ["Content-Encoding": "gzip"])
            #expect(packed.status == 415 && packed.text.contains("Content-Encoding"))
            #expect(
                try await node.post("/api/v1/tasks", task, ["Content-Type": "application/json; charset=utf-8"]).status
                    == 201)
            for bad in ["", "{", "{\"title\":\"x\",}", "nope"] {
                #expect(try await node.post("/api/v1/tasks", bad).status == 400)
            }
            #expect(try await node.post("/api/v1/tasks", "[]").status == 422)
        }
    }

    @Test("what is no HTTP is answered with a problem and a closed connection")
    func noHTTP() async throws {
        try await TestNode.run { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            try await connection.send("HELLO\r\n\r\n")
            let reply = try #require(await connection.response())
            #expect(reply.status == 400 && reply.problem == "bad_request")
            while await connection.readMore() {}
        }
    }

    @Test("a body that stops coming is answered with 408")
    func slowBody() async throws {
        try await TestNode.run(configure: { $0.limits.requestSeconds = 1 }) { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            try await connection.send(
                Self.postHead("Content-Length: 100") + "{"
            )
            let reply = try #require(await connection.response())
            #expect(reply.status == 408 && reply.problem == "request_timeout")
            while await connection.readMore() {}
        }
    }

    /// Sends a byte now and then until the server has had enough; how long that took.
    private func drip(_ start: String, to node: TestNode) async throws -> (lasted: Duration, reply: HTTPReply?) {
        let begun = ContinuousClock.now
        let connection = try await RawConnection.open(port: node.port)
        var isOpen = (try? await connection.send(start)) != nil
        while isOpen {
            try await Task.sleep(for: .milliseconds(20))
            isOpen = (try? await connection.send("a")) != nil
        }
        return (ContinuousClock.now - begun, await connection.response())
    }

    @Test("who sends a head or a body byte by byte has no more time for it than who sends nothing")
    func drippingClients() async throws {
        try await TestNode.run(configure: { $0.limits.idleSeconds = 1 }) { node async throws in
            let head = try await drip("GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ", to: node)
            #expect(head.lasted >= .seconds(1) && head.reply == nil)
        }
        try await TestNode.run(configure: { $0.limits.requestSeconds = 1 }) { node async throws in
            let body = try await drip(Self.postHead("Content-Length: 1000000"), to: node)
            #expect(body.lasted >= .seconds(1))
            // The reset of a connection on which something is still coming may overtake the answer.
            #expect(body.reply == nil || body.reply?.problem == "request_timeout")
        }
    }

    @Test("a client that asks to go on is told so before its body is read")
    func expectations() async throws {
        try await TestNode.run { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            try await connection.send(
                Self.postHead("Expect: 100-continue\r\nContent-Length: \(task.utf8.count)")
            )
            let wanted = "HTTP/1.1 100 Continue\r\n\r\n"
            let interim = try #require(await connection.read(wanted.utf8.count))
            #expect(String(decoding: interim, as: UTF8.self) == wanted)
            try await connection.send(task)
            #expect(await connection.response()?.status == 201)
        }
    }

    @Test("one connection takes requests one after the other, and several at once")
    func keepAlive() async throws {
        try await TestNode.run { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            for _ in 0..<3 { #expect(try await connection.request("GET", "/livez").status == 200) }
            try await connection.send(String(repeating: "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n", count: 5))
            for _ in 0..<5 { #expect(await connection.response()?.status == 200) }
        }
    }
}
