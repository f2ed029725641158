import Access
import AgentRuntime
import ClusterState
import Dispatch
import JSON
import LoopbackClient
import Synchronization
import Testing

@testable import APISupport
@testable import APICore

@Suite("Submissions under load")
struct SubmissionTests {
    private static func task(_ title: String, _ more: String = #""parameters":{"code":"let x = 1"}"#) -> String {
        #"{"title":"\#(title)","task_type":"code_analysis",\#(more)}"#
    }

    private static func batch(_ tasks: [String]) -> String { #"{"tasks":[\#(tasks.joined(separator: ","))]}"# }

    private static func ids(_ reply: HTTPReply) -> [String?] {
        (reply.json["tasks"]?.array ?? []).map { $0["task_id"]?.stringValue }
    }

    @Test("in an overload, a user who submits little is not rejected")
    func lightUser() {
        let gate = SubmissionGate(limit: 16)
        let start = ContinuousClock.now
        let now = start + SubmissionGate.burst
        gate.noteCongestion(at: start)
        gate.noteCongestion(at: now)
        let flood = (0..<200).map { _ in gate.enterIfSpared("ann", at: now) ? nil : gate.enter(at: now) { _ in true } }
        #expect(flood.count { $0 == .backlog } == 199)
        let spared = (0..<40).count { _ in gate.enterIfSpared("bob", at: now) }
        #expect(spared == 31, "at most twice the limit may wait")
    }

    @Test("while the state machine is behind its log, a user who submits little is not rejected")
    func lightUserInCongestion() async throws {
        try await TestNode.runWithUsers { node async throws in
            let (heavy, light) = (try await node.newcomer("ann", .user), try await node.newcomer("bob", .user))
            let flood = Self.batch((0..<100).map { Self.task("task \($0)") })
            func submit(_ path: String, _ body: String, as token: String) async throws -> HTTPReply {
                try await node.request("POST", path, body: body, key: token)
            }
            node.cluster.behaviour.withLock { $0.isCongested = true }
            #expect(try await submit("/api/v1/tasks/batch", flood, as: heavy).json["accepted"]?.integer == 0)
            #expect(try await submit("/api/v1/tasks", Self.task("mine"), as: light).status == 201)
            #expect(try await submit("/api/v1/tasks", Self.task("more"), as: heavy).status == 503)
        }
    }

    @Test("a batch accepts each valid task once, and reports the others in their places")
    func acceptsEachOnce() async throws {
        try await TestNode.runWithUsers { node async throws in
            var tasks = (0..<200).map { Self.task("task \($0)") }
            (tasks[1], tasks[150]) = (Self.task("bad", #""priority":99"#), "7")
            let first = try await node.post("/api/v1/tasks/batch", Self.batch(tasks), ["Idempotency-Key": "k"])
            #expect(first.status == 200 && first.json["accepted"]?.integer == 198 && first.json["failed"]?.integer == 2)
            let error = first.json["tasks"]?.array?[1]["error"]
            #expect(
                error?["status"]?.integer == 422 && error?["errors"]?.array?.first?["field"]?.stringValue == "priority")
            for (index, id) in Self.ids(first).enumerated() {
                let title = id.flatMap { TaskKey(tenant: "default", id: $0) }.flatMap(node.cluster.state.task)?.spec
                    .title
                #expect(title == ([1, 150].contains(index) ? nil : "task \(index)"))
            }
            #expect(node.auditRecords.count { $0["action"]?.stringValue == "task.create" } == 198)

            (tasks[1], tasks[2]) = (Self.task("corrected"), Self.task("changed"))
            let second = try await node.post("/api/v1/tasks/batch", Self.batch(tasks), ["Idempotency-Key": "k"])
            #expect(Self.ids(second)[3...] == Self.ids(first)[3...] && Self.ids(second)[1] != nil)
            #expect(second.json["tasks"]?.array?[2]["error"]?["status"]?.integer == 422)
            #expect(try await node.get("/api/v1/tasks?limit=1").json["total"]?.integer == 199)
        }
    }

    @Test("a part of a batch is the same tasks under its offset, and JSON that one task may not have fails alone")
    func parts() async throws {
        try await TestNode.run { node async throws in
            let tasks = [
                Self.task("first"), Self.task("long", #""description":"\#(String(repeating: "x", count: 1_100_000))""#),
                Self.task("twice", #""title":"again""#), Self.task(#"\ud800"#), Self.task("last"),
            ]
            let whole = try await node.post("/api/v1/tasks/batch", Self.batch(tasks), ["Idempotency-Key": "k"])
            #expect(whole.json["tasks"]?.array?.map { $0["error"]?["status"]?.integer } == [nil, 413, 400, 400, nil])
            let part = try await node.post(
                "/api/v1/tasks/batch", #"{"offset":4,"tasks":[\#(tasks[4])]}"#, ["Idempotency-Key": "k"])
            #expect(Self.ids(part) == [try #require(Self.ids(whole).last)])
        }
    }

    @Test("an operation of a state machine version that is not active yet can be retried")
    func inactiveVersion() {
        let problem = Problem(Rejection.invalid(field: "machine_version"))
        #expect(problem.code == .notReady && problem.code.status == 503)
    }

    @Test(
        "a body that is no batch submits nothing",
        arguments: [
            "{}", #"{"tasks":[]}"#, #"{"tasks":{}}"#, #"{"tasks":[{}],"wait":true}"#,
            #"{"tasks":[{}],"tasks":[{}]}"#, #"{"tasks":[{}],"offset":-1}"#, #"{"tasks":[{}],"offset":"1"}"#,
            batch(Array(repeating: "{}", count: 5_001)),
        ])
    func noBatch(body: String) async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.post("/api/v1/tasks/batch", body).status == 422)
            #expect(node.cluster.proposals.isEmpty)
        }
    }

    @Test("each task of a batch counts against the rate limit of single submissions, and a repeated one does not")
    func batchRate() async throws {
        try await TestNode.runWithUsers(configure: { $0.rates.routes = ["create_task": 3] }) { node async throws in
            let token = try await node.newcomer("ann", .user)
            let body = Self.batch((0..<5).map { Self.task("task \($0)") })
            let first = try await node.request(
                "POST", "/api/v1/tasks/batch", ["Idempotency-Key": "k"], body: body, key: token)
            #expect(first.json["accepted"]?.integer == 3)
            #expect(first.json["tasks"]?.array?.compactMap { $0["error"]?["status"]?.integer } == [429, 429])
            let second = try await node.request(
                "POST", "/api/v1/tasks/batch", ["Idempotency-Key": "k"], body: body, key: token)
            #expect(Self.ids(second) == Self.ids(first))
        }
    }

    @Test("a hung mount fails the submissions that name a path, and no other request")
    func hungMount() async throws {
        let (mount, hasStarted) = (DispatchSemaphore(value: 0), AsyncStream<Void>.makeStream())
        defer { mount.signal() }
        var others = OtherServers()
        others.paths = PathResolver(timeout: .seconds(2)) { path in
            hasStarted.continuation.yield()
            mount.wait()
            return RealPath(of: path)
        }
        try await TestNode.run(others: others, configure: { $0.eventLoops = 1 }) { node async throws in
            async let hung = node.post("/api/v1/tasks", Self.task("path", #""target":"one.swift""#))
            for await _ in hasStarted.stream { break }
            #expect(try await node.post("/api/v1/tasks", Self.task("inline")).status == 201)
            let reply = try await hung
            #expect(reply.status == 503 && reply.json["detail"]?.stringValue?.contains("file system") == true)
        }
    }

    @Test("a burst and an election are accepted, and a lasting backlog is rejected")
    func backlog() {
        let (gate, start) = (SubmissionGate(limit: 10), ContinuousClock.now)
        func enter(_ milliseconds: Int) -> SubmissionGate.Refusal? {
            gate.enter(at: start + .milliseconds(milliseconds)) { _ in true }
        }
        func leave(_ milliseconds: Int) { gate.leave(at: start + .milliseconds(milliseconds)) }
        // Nothing is committed for two seconds, and then everything is.
        for time in stride(from: 0, through: 2_000, by: 50) { #expect(enter(time) == nil) }
        leave(2_001)
        #expect(enter(2_002) == nil)
        for _ in 0..<41 { leave(2_100) }

        for _ in 0..<20 { #expect(enter(2_200) == nil) }
        let verdicts = [2_300, 2_400, 2_500, 2_600].map { time in
            leave(time)
            return enter(time)
        }
        #expect(verdicts == [nil, nil, .backlog, .backlog])
        for _ in 0..<9 { leave(2_650) }
        #expect(enter(2_650) == .backlog, "the queue stays short while the overload lasts")
        for _ in 0..<9 { leave(2_700) }
        #expect((0..<2).map { _ in enter(2_700) } == [nil, .backlog])
        leave(3_700)
        #expect((0..<20).allSatisfy { _ in enter(3_700) == nil })
    }

    @Test("a late event loop rejects submissions only in an overload, and prolongs that only by many rejections")
    func lateLoop() {
        let (gate, start) = (SubmissionGate(limit: 100), ContinuousClock.now)
        func isAccepted(at milliseconds: Int, late: Bool, hasRoom: Bool = true) -> Bool {
            let now = start + .milliseconds(milliseconds)
            guard gate.enter(at: now, after: .milliseconds(late ? 5 : 0), hasRoom: { _ in hasRoom }) == nil else {
                return false
            }
            gate.leave(at: now)
            return true
        }
        #expect(gate.enter(at: start) { _ in true } == nil)
        #expect((0..<1_000).allSatisfy { isAccepted(at: $0, late: true) })
        for _ in 0..<1_000 { #expect(!isAccepted(at: 1_000, late: false, hasRoom: false)) }
        for time in stride(from: 1_000, to: 5_000, by: 10) {
            #expect(!isAccepted(at: time, late: true))
            #expect(isAccepted(at: time + 5, late: false))
        }
        #expect(!isAccepted(at: 5_000, late: true))
        #expect(!isAccepted(at: 5_004, late: false), "the loop counts as late for as long as the last delay")
        for time in stride(from: 5_005, to: 8_000, by: 5) { _ = isAccepted(at: time, late: time % 25 == 0) }
        #expect(isAccepted(at: 8_000, late: true))
    }

    @Test("a state machine that stays behind its log shortens the queue for a second")
    func congestion() {
        let (gate, start) = (SubmissionGate(limit: 32), ContinuousClock.now)
        func accepted(at milliseconds: Int) -> Int {
            let now = start + .milliseconds(milliseconds)
            let count = (0..<30).count { _ in gate.enter(at: now) { _ in true } == nil }
            for _ in 0..<count { gate.leave(at: now) }
            return count
        }
        for time in [0, 100, 2_000, 2_200] { gate.noteCongestion(at: start + .milliseconds(time)) }
        #expect(accepted(at: 2_200) == 30)
        gate.noteCongestion(at: start + .milliseconds(2_300))
        #expect([accepted(at: 2_300), accepted(at: 3_300)] == [2, 30])
    }

    @Test("without room in the budget, one submission at a time reaches the log")
    func budget() {
        let gate = SubmissionGate(limit: 10)
        #expect((0..<4).map { _ in gate.enter { $0 <= 2 } } == [nil, nil, .budget, .budget])
        gate.leave()
        gate.leave()
        #expect((0..<2).map { _ in gate.enter { _ in false } } == [nil, .budget])
    }
}
