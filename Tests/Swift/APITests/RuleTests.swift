import Access
import ClusterState
import HTTPTypes
import JSON
import LoopbackClient
import RaftServer
import Synchronization
import Telemetry
import Testing

@testable import APICore

/// Each rule of "Rules that hold on every route".
@Suite("Rules that hold on every route")
struct RuleTests {
    private let task = #"{"title":"look at this","task_type":"code_analysis","target":"."}"#

    @Test("errors are problem documents with type, title, status, detail, instance and request id")
    func problems() async throws {
        try await TestNode.run { node async throws in
            let reply = try await node.get("/api/v1/tasks/task_unknown")
            #expect(reply.status == 404)
            #expect(reply.headers["content-type"] == "application/problem+json")
            #expect(reply.problem == "not_found")
            #expect(reply.json["status"]?.integer == 404)
            #expect(reply.json["instance"]?.stringValue == "/api/v1/tasks/task_unknown")
            #expect(reply.json["request_id"]?.stringValue == reply.headers["x-request-id"])
            #expect(reply.json["title"]?.stringValue != nil && reply.json["detail"]?.stringValue != nil)
            let nowhere = try await node.get("/api/v2/tasks")
            #expect(nowhere.status == 404 && nowhere.problem == "not_found")
            let kind = try await node.get(reply.json["type"]?.stringValue ?? "")
            #expect(kind.status == 200 && kind.json["status"]?.integer == 404)
        }
    }

    @Test("a good request id is echoed, a bad one is replaced")
    func requestIDs() async throws {
        try await TestNode.run { node async throws in
            #expect(
                try await node.get("/livez", ["X-Request-Id": "my-Request_1.2"]).headers["x-request-id"]
                    == "my-Request_1.2")
            let long = String(repeating: "a", count: 129)
            for bad in ["", "two words", "semi;colon", long] {
                let given = try await node.get("/livez", ["X-Request-Id": bad]).headers["x-request-id"]
                #expect(given?.count == 32 && given != bad)
            }
        }
    }

    @Test("a preference without a name is none, and does not end the node", arguments: [";", ";;", "wait-not,;"])
    func emptyPreference(_ preference: String) async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.post("/api/v1/tasks", task, ["Prefer": preference]).status == 201)
        }
    }

    @Test("a task's secret is never shown, however its name is spelled", arguments: ["secret", #"s\u0065cret"#])
    func secretParameter(_ name: String) async throws {
        try await TestNode.run { node async throws in
            let parameters = #"{"platform":"github", "\#(name)" : "quiet-harbour-81"}"#
            let made = try await node.post(
                "/api/v1/tasks",
                #"{"title":"t","task_type":"integration","target":"https://example.org/","parameters":\#(parameters)}"#)
            let id = try #require(made.json["task_id"]?.stringValue, "\(made.text)")
            for reply in [made, try await node.get("/api/v1/tasks/\(id)"), try await node.get("/api/v1/tasks")] {
                #expect(reply.text.contains("github") && !reply.text.contains("quiet-harbour"))
            }
        }
    }

    @Test("a trace goes on into the replicated task")
    func traces() async throws {
        try await TestNode.run { node async throws in
            let id = "4bf92f3577b34da6a3ce929d0e0e4736"
            let reply = try await node.post("/api/v1/tasks", task, ["traceparent": "00-\(id)-00f067aa0ba902b7-01"])
            let key = try #require(TaskKey(tenant: "default", id: reply.json["task_id"]?.stringValue ?? ""))
            let trace = try #require(node.cluster.state.task(key)?.spec.trace)
            #expect(trace.traceIDHigh == 0x4bf9_2f35_77b3_4da6 && trace.traceIDLow == 0xa3ce_929d_0e0e_4736)
            #expect(trace.flags == 1 && trace.spanID != 0x00f0_67aa_0ba9_02b7)
        }
    }

    @Test(
        "a keyed request whose answer was lost learns it without its client's help; one without a key says that it does not know"
    )
    func lostAnswers() async throws {
        try await TestNode.run { node async throws in
            node.cluster.behaviour.withLock { $0.lostAnswers = 1 }
            let keyed = try await node.post("/api/v1/tasks", task, ["Idempotency-Key": "k"])
            #expect(keyed.status == 201)
            #expect(node.cluster.state.counts.total == 1)
            node.cluster.behaviour.withLock { $0.lostAnswers = 1 }
            let unkeyed = try await node.post("/api/v1/tasks", task)
            #expect(unkeyed.status == 503 && unkeyed.problem == "outcome_unknown")
            #expect(node.cluster.state.counts.total == 2)
        }
    }

    @Test("that the second request is refused does not make a lost answer a refusal")
    func refusedAfterLoss() async throws {
        try await TestNode.run { node async throws in
            node.cluster.behaviour.withLock { ($0.lostAnswers, $0.errorOnceLost) = (1, .cutOff) }
            let keyed = try await node.post("/api/v1/tasks", task, ["Idempotency-Key": "k"])
            #expect(keyed.status == 503 && keyed.problem == "outcome_unknown")
            #expect(node.cluster.state.counts.total == 1)
        }
    }

    @Test("the same idempotency key gives the first task again, another body is refused, another path is another key")
    func idempotency() async throws {
        try await TestNode.run { node async throws in
            let first = try await node.post("/api/v1/tasks", task, ["Idempotency-Key": "k1"])
            let again = try await node.post("/api/v1/tasks", task, ["Idempotency-Key": "\"k1\""])
            #expect(first.status == 201 && again.status == 201)
            #expect(first.json["task_id"]?.stringValue == again.json["task_id"]?.stringValue)
            #expect(first.headers["idempotency-replayed"] == nil && again.headers["idempotency-replayed"] == "true")
            let other = try await node.post(
                "/api/v1/tasks", task.replacing("this", with: "that"), ["Idempotency-Key": "k1"])
            #expect(other.status == 422 && other.problem == "idempotency_conflict")
            let id = first.json["task_id"]?.stringValue ?? ""
            #expect(try await node.post("/api/v1/tasks/\(id)/cancel", "{}", ["Idempotency-Key": "k1"]).status == 202)
            #expect(node.cluster.state.counts.total == 1)
            for bad in ["", "a b", String(repeating: "k", count: 256)] {
                let refused = try await node.post("/api/v1/tasks", task, ["Idempotency-Key": bad])
                #expect(refused.status == 400 && refused.fields == ["Idempotency-Key"])
            }
        }
    }

    @Test("the entity tag is the revision, and a client that has it gets 304")
    func entityTags() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            let first = try await node.get("/api/v1/tasks/task_1")
            let tag = try #require(first.headers["etag"])
            #expect(tag == "\"\(first.json["revision"]?.integer ?? 0)\"")
            for condition in [tag, "W/\(tag)", "\"x\", \(tag)", "*"] {
                let same = try await node.get("/api/v1/tasks/task_1", ["If-None-Match": condition])
                #expect(same.status == 304 && same.body.isEmpty && same.headers["etag"] == tag)
            }
            node.cluster.start("task_1")
            let changed = try await node.get("/api/v1/tasks/task_1", ["If-None-Match": tag])
            #expect(changed.status == 200 && changed.headers["etag"] != tag)
        }
    }

    @Test("every single resource has an entity tag, and is not sent again to whoever has it")
    func allEntityTags() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster) { node async throws in
            let id = try await node.post("/api/v1/tasks", task).json["task_id"]?.stringValue ?? ""
            let agent = #"{"name":"a","prompt":"p","tools":["functions"],"task_types":["a"]}"#
            #expect(try await node.post("/api/v1/agents", agent).status == 201)
            for path in [
                "/api/v1/tasks/\(id)", "/api/v1/agents/a", "/api/v1/agents/code_analysis", "/api/v1/cluster/settings",
                "/problems/not_found", "/openapi.json",
            ] {
                let tag = try #require(try await node.get(path).headers["etag"], "\(path)")
                let same = try await node.get(path, ["If-None-Match": tag])
                #expect(same.status == 304 && same.body.isEmpty && same.headers["etag"] == tag, "\(path)")
                #expect(try await node.get(path, ["If-None-Match": "\"other\""]).status == 200, "\(path)")
            }
        }
    }

    @Test("every list has pages, and the links lead through all of it")
    func allPages() async throws {
        try await TestNode.run { node async throws in
            for number in 1...3 {
                node.cluster.submit("task_\(number)")
                node.cluster.start("task_\(number)")
                node.cluster.complete("task_\(number)")
            }
            for (path, name) in [
                ("tasks", "tasks"), ("agents", "agents"), ("agents/ai-providers", "providers"),
                ("tasks/task_1/executions", "executions"), ("tasks/task_1/events", "events"),
                ("dead-letters", "dead_letters"),
            ] {
                let whole = try await node.get("/api/v1/\(path)")
                let expected = whole.json[name]?.array?.map { whole.body[$0.range] } ?? []
                #expect(whole.json["total"]?.integer == Int64(expected.count), "\(path)")
                var (found, next) = ([ArraySlice<UInt8>](), Optional("/api/v1/\(path)?limit=1"))
                while let link = next {
                    let page = try await node.get(link)
                    found += page.json[name]?.array?.map { page.body[$0.range] } ?? []
                    next = page.headers["link"].map { String($0.dropFirst().prefix { $0 != ">" }) }
                    #expect((next == nil) == (page.json["next_cursor"]?.stringValue == nil), "\(path)")
                }
                #expect(found == expected, "\(path)")
                #expect(try await node.get("/api/v1/\(path)?limit=0").fields == ["limit"], "\(path)")
            }
        }
    }

    @Test("a list goes on behind what the client has, whatever has come or gone before it")
    func movedPages() throws {
        let limits = APILimits()
        let first = try PageRequest(call("limit=2"), limits).page(of: ["a", "b", "c", "d"]) { $0 }
        let next = try #require(first.next)
        let request = try PageRequest(call("cursor=\(next)"), limits)
        for now in [["new", "a", "b", "c", "d"], ["b", "c", "d"], ["a", "instead of b", "c", "d"]] {
            #expect(Array(request.page(of: now) { $0 }.elements) == ["c", "d"])
        }
        for wrong in ["cursor=\(next)&offset=1", "cursor=x"] {
            #expect(throws: Problem.self) { _ = try PageRequest(call(wrong), limits) }
        }
    }

    private func call(_ query: String) throws -> Call {
        var random = SystemRandomNumberGenerator()
        return Call(
            head: HTTPRequest(method: .get, scheme: nil, authority: nil, path: "/"), parameters: [],
            query: try QueryItems(parsing: query[...], limit: 9), body: [], principal: nil,
            origin: Origin(address: ""), requestID: .random(using: &random),
            trace: .continuing(traceparent: [], tracestate: [], using: &random), path: "/", template: "/")
    }

    @Test("a route that is on its way out says since when, until when, and what takes its place")
    func deprecation() throws {
        let day = 86_400_000_000 as Int64
        let deprecation = Deprecation(
            since: WallTime(microsecondsSince1970: 0), sunset: WallTime(microsecondsSince1970: day),
            successor: "/api/v2/tasks")
        var answer = Answer(status: 200)
        answer.headers[.link] = "</api/v1/tasks?cursor=x>; rel=\"next\""
        deprecation.announce(in: &answer)
        #expect(answer.headers[.deprecation] == "@0")
        #expect(answer.headers[.sunset] == "Fri, 02 Jan 1970 00:00:00 GMT")
        #expect(answer.headers[values: .link].count == 2)
        let route = Route(
            method: .get, path: "/old", access: .open, deprecation: deprecation, operation: "old", summary: "Old.",
            responses: [], handler: { _ in .json([]) })
        let document = try JSONReader.read(OpenAPI(version: "1", groups: []).document([route]))
        #expect(document["paths"]?["/old"]?["get"]?["deprecated"]?.bool == true)
    }

    @Test("reads are as fresh as asked for: strong, at least X-Amas-Index, or stale")
    func consistency() async throws {
        try await TestNode.run { node async throws in
            let created = try await node.post("/api/v1/tasks", task)
            let seen = try #require(created.headers["x-amas-index"])
            let index = try #require(UInt64(seen.dropFirst(2)))
            #expect(seen == "1.\(node.cluster.state.index)")
            let path = created.headers["location"] ?? ""
            #expect(try await node.get(path, ["X-Amas-Index": seen]).status == 200)
            let ahead = ["X-Amas-Index": "1.\(index + 100)"]
            #expect(try await node.get(path, ahead).fields == ["X-Amas-Index"], "this cluster never gave it")
            #expect(try await node.get("\(path)?consistency=stale", ahead).status == 200)
            node.cluster.behaviour.withLock { $0.readError = .timedOut }
            let behind = try await node.get(path, ahead)
            #expect(behind.status == 503 && behind.problem == "read_timeout" && behind.headers["retry-after"] != nil)
            node.cluster.behaviour.withLock { $0.readError = .noQuorum }
            let strong = try await node.get("\(path)?consistency=strong")
            #expect(strong.status == 503 && strong.problem == "no_quorum")
            #expect(try await node.get("\(path)?consistency=session").status == 200)
            #expect(try await node.get("\(path)?consistency=maybe").fields == ["consistency"])
            for wrong in ["-1", "\(index)", "1.", "1.2.3", "65536.1", "1.\(UInt64(1) << 48)"] {
                #expect(try await node.get(path, ["X-Amas-Index": wrong]).fields == ["X-Amas-Index"], "\(wrong)")
            }
        }
    }

    @Test("an index seen before a backup was restored asks for nothing, however high it was")
    func otherGeneration() async throws {
        try await TestNode.run { node async throws in
            let path = try await node.post("/api/v1/tasks", task).headers["location"] ?? ""
            #expect(try await node.get(path, ["X-Amas-Index": "0.999999999"]).status == 200)
            #expect(try await node.get(path, ["X-Amas-Index": "2.1"]).fields == ["X-Amas-Index"])
            node.cluster.behaviour.withLock { $0.readError = .timedOut }
            #expect(try await node.get(path, ["X-Amas-Index": "2.1"]).status == 503, "this node is behind")
        }
    }

    @Test("404 is said only after a strong read; without a quorum it is 503")
    func strongAbsence() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.get("/api/v1/tasks/task_none").status == 404)
            node.cluster.behaviour.withLock { $0.readError = .noQuorum }
            #expect(try await node.get("/api/v1/tasks/task_none").problem == "no_quorum")
            #expect(try await node.get("/api/v1/tasks/task_none?consistency=stale").status == 404)
        }
    }

    @Test("Prefer: wait blocks until the task has ended, or the time has passed")
    func waiting() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            node.cluster.start("task_1")
            async let waiting = node.get("/api/v1/tasks/task_1", ["Prefer": "respond-async, wait=30"])
            node.cluster.complete("task_1")
            let reply = try await waiting
            #expect(reply.json["status"]?.stringValue == "completed")
            let bad = try await node.get("/api/v1/tasks/task_1", ["Prefer": "wait=soon"])
            #expect(bad.status == 400 && bad.fields == ["Prefer"])
            let created = try await node.post("/api/v1/tasks", task, ["Prefer": "wait=0"])
            #expect(created.status == 201 && created.headers["preference-applied"] == "wait=0")
        }
    }

    @Test("a draining node lets those who wait go, is not ready, and closes its connections")
    func draining() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            #expect(try await node.get("/readyz").status == 200)
            let patient = try await RawConnection.open(port: node.port)
            async let waiting = patient.request("GET", "/api/v1/tasks/task_1", ["Prefer": "wait=30"])
            // The wait has begun once the server counts the request, beside the one that asks.
            try await node.until("http_server_active_requests 2")
            await node.server.drain()
            #expect(try await waiting.json["status"]?.stringValue == "assigned")
            for path in ["/readyz", "/api/v1/ready"] {
                let ready = try await node.get(path)
                #expect(ready.status == 503 && ready.problem == "not_ready" && ready.headers["connection"] == "close")
            }
            #expect(try await node.get("/livez").status == 200)
        }
    }

    @Test("lists are paged by offset and by cursor, with total, next_cursor and Link")
    func paging() async throws {
        try await TestNode.run { node async throws in
            for number in 1...25 { node.cluster.submit("task_\(number)") }
            let first = try await node.get("/api/v1/tasks?limit=10")
            #expect(first.json["total"]?.integer == 25 && first.json["partial"]?.bool == false)
            var ids = first.json["tasks"]?.array?.compactMap { $0["task_id"]?.stringValue } ?? []
            var next = first.headers["link"]
            #expect(first.json["next_cursor"]?.stringValue != nil)
            while let link = next {
                let path = String(link.dropFirst().prefix { $0 != ">" })
                let page = try await node.get(path)
                ids += page.json["tasks"]?.array?.compactMap { $0["task_id"]?.stringValue } ?? []
                next = page.headers["link"]
            }
            #expect(ids == (1...25).reversed().map { "task_\($0)" })
            let middle = try await node.get("/api/v1/tasks?limit=3&offset=4")
            #expect(middle.json["tasks"]?.array?.first?["task_id"]?.stringValue == "task_21")
            for bad in [
                "limit=0", "limit=1001", "offset=-1", "cursor=x", "limit=1&limit=2", "colour=red", "sort=title",
            ] {
                let reply = try await node.get("/api/v1/tasks?\(bad)")
                #expect(reply.status == 400 && reply.fields.count == 1, "\(bad)")
            }
            let both = try await node.get(
                "/api/v1/tasks?offset=1&cursor=\(first.json["next_cursor"]?.stringValue ?? "")")
            #expect(both.fields == ["cursor"])
        }
    }

    @Test("a method that a path does not have is 405 with Allow; HEAD and OPTIONS are answered")
    func methods() async throws {
        try await TestNode.run { node async throws in
            let wrong = try await node.request("DELETE", "/api/v1/tasks")
            #expect(wrong.status == 405 && wrong.headers["allow"] == "GET, HEAD, OPTIONS, POST")
            #expect(wrong.problem == "method_not_allowed")
            let options = try await node.request("OPTIONS", "/api/v1/tasks", key: nil)
            #expect(options.status == 204 && options.headers["allow"] == "GET, HEAD, OPTIONS, POST")
            #expect(options.headers["access-control-allow-methods"] == nil)
            let get = try await node.get("/livez")
            let head = try await node.request("HEAD", "/livez")
            #expect(
                head.status == 200 && head.body.isEmpty
                    && head.headers["content-length"] == get.headers["content-length"])
        }
    }

    @Test("web pages of other origins may call only if they are on the list")
    func origins() async throws {
        try await TestNode.run(configure: { $0.allowedOrigins = ["https://ops.example"] }) { node async throws in
            let good = try await node.request("OPTIONS", "/api/v1/tasks", ["Origin": "https://ops.example"], key: nil)
            #expect(good.headers["access-control-allow-origin"] == "https://ops.example")
            #expect(good.headers["access-control-allow-methods"]?.contains("POST") == true)
            let bad = try await node.get("/livez", ["Origin": "https://evil.example"])
            #expect(bad.headers["access-control-allow-origin"] == nil && bad.headers["vary"] == "Origin")
        }
    }

    @Test("a web page that may call can send every header that a route takes, and read what answers say")
    func headersOfOrigins() async throws {
        let origin = ["Origin": "https://ops.example"]
        try await TestNode.run(configure: { $0.allowedOrigins = ["https://ops.example"] }) { node async throws in
            func names(_ list: String?) -> Set<String> {
                Set((list ?? "").split(separator: ",").map { String($0.drop { $0 == " " }) })
            }
            let asked = try await node.request("OPTIONS", "/api/v1/tasks", origin, key: nil)
            let allowed = names(asked.headers["access-control-allow-headers"])
            #expect(allowed.isSuperset(of: node.server.routes.flatMap(\.headers)))
            let readable = names(try await node.get("/livez", origin).headers["access-control-expose-headers"])
            #expect(
                readable.isSuperset(of: ["ETag", "Idempotency-Replayed", "Link", "Preference-Applied", "X-Amas-Index"]))
        }
    }

    @Test("no answer may be framed, guessed at or shown by others, be it good, refused or no answer to HTTP at all")
    func securityHeaders() async throws {
        try await TestNode.run { node async throws in
            let unreadable = try await RawConnection.open(port: node.port)
            try await unreadable.send("HELLO\r\n\r\n")
            for reply in [
                try await node.get("/api/v1/tasks"), try await node.request("GET", "/api/v1/tasks", key: nil),
                try await node.get("/nowhere"), try await node.request("GET", "/", key: nil),
                try #require(await unreadable.response()),
            ] {
                #expect(reply.headers["x-content-type-options"] == "nosniff")
                #expect(reply.headers["cross-origin-resource-policy"] == "same-origin")
                let policy = try #require(reply.headers["content-security-policy"])
                #expect(policy.hasPrefix("default-src 'none'") && policy.contains("frame-ancestors 'none'"))
                #expect(!policy.contains("unsafe"))
                #expect(reply.headers["strict-transport-security"] == nil, "only TLS can be asked for")
            }
        }
    }

    @Test("beyond the requests in flight a node answers 503 with Retry-After, but probes are answered")
    func overload() async throws {
        try await TestNode.run(configure: { $0.limits.requestsInFlight = 0 }) { node async throws in
            let reply = try await node.get("/api/v1/tasks")
            #expect(reply.status == 503 && reply.problem == "overloaded" && reply.headers["retry-after"] == "1")
            #expect(try await node.get("/readyz").status == 200)
            #expect(try await node.get("/metrics").status == 200)
        }
    }

    @Test(
        "what the cluster refuses has one status each",
        arguments: [
            (RequestError.noQuorum, 503, "no_quorum"), (.cutOff, 503, "no_quorum"),
            (.timedOut, 503, "outcome_unknown"), (.overloaded, 503, "overloaded"),
            (.tooLarge(limitBytes: 7), 413, "too_large"), (.stopped(reason: "x"), 503, "outcome_unknown"),
        ])
    func clusterErrors(_ error: RequestError, _ status: Int, _ problem: String) async throws {
        try await TestNode.run { node async throws in
            node.cluster.behaviour.withLock { $0.proposeError = error }
            let reply = try await node.post("/api/v1/tasks", task)
            #expect(reply.status == status && reply.problem == problem)
            #expect((reply.headers["retry-after"] != nil) == (status == 503))
        }
    }

    @Test(
        "a balancer learns by 504 that another node may have the answer, and never from an overloaded cluster",
        arguments: [(RequestError.noQuorum, 504), (.cutOff, 504), (.timedOut, 504), (.overloaded, 503)])
    func retriesElsewhere(_ error: RequestError, _ status: Int) async throws {
        try await TestNode.run { node async throws in
            node.cluster.behaviour.withLock { $0.proposeError = error }
            #expect(try await node.post("/api/v1/tasks", task, ["X-Amas-Retry-On": "504"]).status == status)
            #expect(try await node.post("/api/v1/tasks", task).status == 503)
        }
    }

    @Test("a full budget is 503 with Retry-After, decided before the task is accepted")
    func budget() async throws {
        var settings = Settings()
        settings.admissionLimitTasks = 1
        try await TestNode.run(cluster: TestCluster(settings: settings)) { node async throws in
            #expect(try await node.post("/api/v1/tasks", task).status == 201)
            let refused = try await node.post("/api/v1/tasks", task)
            #expect(refused.status == 503 && refused.problem == "overloaded" && refused.headers["retry-after"] == "2")
            #expect(node.cluster.state.counts.total == 1)
            let metrics = try await node.get("/metrics").text
            #expect(metrics.contains(#"amas_admission_rejections_total{reason="budget"} 1"#))
        }
    }

    @Test("the node's name is sent only if the operator wants it")
    func nodeHeader() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.get("/livez").headers["x-amas-node"] == nil)
        }
        try await TestNode.run(configure: { $0.showsNode = true }) { node async throws in
            #expect(try await node.get("/livez").headers["x-amas-node"] == "n1")
        }
    }
}
