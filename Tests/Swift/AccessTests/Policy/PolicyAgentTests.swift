import ClusterState
import Egress
import Foundation
import Logging
import LoopbackServer
import Synchronization
import TestSupport
import Testing

@testable import Access

extension PolicyAgent {
    fileprivate static func at(_ address: String, timeout: Duration = .seconds(30)) throws -> PolicyAgent {
        let url = try EgressURL(address)
        var policy = EgressPolicy()
        policy.operatorEndpoints = [url.endpoint]
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return PolicyAgent(
            PolicySettings(url: url, timeout: timeout), client: EgressClient(policy: policy, logger: logger),
            logger: logger)
    }

    /// Nil if nobody knows.
    fileprivate func decides(_ question: PolicyQuestion) async -> Bool? { try? await allows(question) }
}

extension PolicyQuestion {
    fileprivate static func test(
        _ principal: Principal, _ permission: Permission, owner: String? = nil, from address: String = "192.0.2.7"
    ) -> PolicyQuestion {
        PolicyQuestion(
            whether: principal, may: permission, toResource: "x", of: owner,
            in: .init(address: address, method: "GET", path: "/x"))
    }
}

@Suite("The policy agent")
struct PolicyAgentTests {
    private let ann = Principal(name: "ann", credential: .login(id: "x"), roles: [.user])

    @Test(
        "only a plain yes allows; what is no answer is neither yes nor no",
        arguments: [
            (200, #"{"result":true}"#, true), (200, #"{"result":{"allow":true,"why":["x"]}}"#, true),
            (200, #"{"result":false}"#, false), (200, "{}", false), (200, #"{"result":null}"#, false),
            (200, #"{"result":"true"}"#, false), (200, #"{"result":1}"#, false), (200, #"{"allow":true}"#, false),
            (200, #"{"result":{"allow":1}}"#, false), (200, #"{"result":[true]}"#, false),
            (200, "yes", nil), (200, "", nil), (500, #"{"result":true}"#, nil), (302, #"{"result":true}"#, nil),
        ] as [(Int, String, Bool?)])
    func answers(status: Int, body: String, decision: Bool?) async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(status, body)
            return .keep
        }
        defer { server.stop() }
        #expect(try await PolicyAgent.at(server.url()).decides(.test(ann, .readTasks)) == decision)
    }

    @Test("it is asked once for one decision, again if it fails, and then left alone for a while")
    func economy() async throws {
        let asked = Journal<String>()
        let server = try LoopbackServer { connection, request in
            asked.add(request.text)
            guard request.text.contains("task:read") else { return .close }
            try connection.respond(200, #"{"result":true}"#)
            return .keep
        }
        defer { server.stop() }
        let agent = try PolicyAgent.at(server.url())
        let start = ContinuousClock.now
        for _ in 0..<100 { #expect(await agent.decides(.test(ann, .readTasks)) == true) }
        // A decision holds for five seconds, and this machine may be slow.
        #expect(asked.events.count <= 1 + Int((ContinuousClock.now - start) / .seconds(5)))
        let known = asked.events.count
        let failures = ContinuousClock.now
        for number in 0..<100 {
            #expect(await agent.decides(.test(ann, .createTasks, from: "192.0.2.\(number)")) == nil)
        }
        // Of each failure libcurl may have made two on a kept connection.
        let seconds = Int((ContinuousClock.now - failures) / .seconds(1))
        #expect(asked.events.count - known <= 4 * (3 + seconds))
        #expect(asked.events.count - known >= 6)
    }

    @Test("many questions are asked side by side, each once, and answered in their order")
    func many() async throws {
        let asked = Journal<String>()
        let server = try LoopbackServer { connection, request in
            asked.add(request.text)
            let isAllowed = !request.text.contains("\"owner\":\"7")
            try connection.respond(200, #"{"result":\#(isAllowed)}"#)
            return .keep
        }
        defer { server.stop() }
        let agent = try PolicyAgent.at(server.url())
        let owners = (0..<1_000).map { "\($0 % 250)" }
        let questions = owners.map { PolicyQuestion.test(ann, .readTasks, owner: $0) }
        #expect(agent.known(questions[0]) == nil)
        #expect(try await agent.decisions(on: questions) == owners.map { !$0.hasPrefix("7") })
        #expect(asked.events.count == 250)
        #expect(questions.allSatisfy { agent.known($0, grace: .seconds(600)) != nil })
    }

    @Test("two questions are one only if all their texts are, byte by byte")
    func identity() {
        let context = PolicyQuestion.Context(address: "a", method: "GET", path: "/")
        let texts: [String?] = [nil, "", "a", "b", "é", "e\u{301}"]
        let questions = texts.flatMap { id in
            texts.map { PolicyQuestion(whether: ann, may: .readTasks, toResource: id, of: $0, in: context) }
        }
        #expect(Set(questions.map(\.identity)).count == questions.count)
        #expect(questions[0].identity == questions[0].identity)
    }

    @Test("however long a path is that somebody asks for, little of it is kept")
    func longPaths() {
        let questions = ["a", "b"].map { end in
            PolicyQuestion(
                whether: ann, may: .readTasks,
                in: .init(address: "a", method: "GET", path: "/" + String(repeating: "x", count: 16 << 10) + end))
        }
        #expect(questions.allSatisfy { $0.identity.count <= 512 && $0.identity == $0.identity })
        #expect(questions[0].identity != questions[1].identity)
    }

    @Test("a semaphore lets so many go on at once, and gives each of the others a turn or a refusal")
    func semaphore() async {
        let semaphore = AsyncSemaphore(value: 3, waitingLimit: 200)
        let crowd = Crowd()
        let served = await withTaskGroup(of: Bool.self) { group in
            for _ in 0..<200 {
                group.addTask {
                    guard await semaphore.wait() else { return false }
                    crowd.most.max(crowd.inside.add(1, ordering: .relaxed).newValue, ordering: .relaxed)
                    await Task.yield()
                    crowd.inside.subtract(1, ordering: .relaxed)
                    semaphore.signal()
                    return true
                }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        #expect(served == 200 && (1...3).contains(crowd.most.load(ordering: .relaxed)))
        let closed = AsyncSemaphore(value: 0, waitingLimit: 0)
        #expect(await closed.wait() == false)
    }

    @Test("one that hangs keeps nobody for long")
    func silence() async throws {
        let end = Gate()
        let server = try LoopbackServer { _, _ in
            end.wait()
            return .close
        }
        defer {
            end.open()
            server.stop()
        }
        let agent = try PolicyAgent.at(server.url(), timeout: .milliseconds(50))
        #expect(await agent.decides(.test(ann, .readTasks)) == nil)
    }

    @Test("the policy that comes along allows exactly what the roles allow, to a real evaluator of Rego")
    func shippedPolicy() async throws {
        let policy = Checkout.root + "/Sources/Services/Access/Policy/Rego/amas.rego"
        let port = try TestPort.next()
        let groups: [[Role]] =
            [[], [.viewer, .clusterAdmin], [.clusterAdmin, .user], [.user, .analyst]] + Role.allCases.map { [$0] }
        try await PythonProgram.serve("policy_agent.py", port: port, ["\(port)", policy]) {
            let agent = try PolicyAgent.at("http://127.0.0.1:\(port)/v1/data/amas/authz/allow")
            for roles in groups {
                let ann = Principal(name: "ann", credential: .login(id: "x"), roles: roles)
                for permission in Permission.allCases {
                    for owner in [nil, "ann", "bob"] {
                        let decision = await agent.decides(.test(ann, permission, owner: owner))
                        let controls = owner.map { ann.controls(Ownership(owner: $0)) } ?? true
                        let isAllowed = ann.may(permission) && (permission == .readTasks || controls)
                        #expect(decision == isAllowed, "\(roles) \(permission.rawValue) \(owner ?? "")")
                    }
                }
            }
        }
    }
}

/// How many were inside at once.
private final class Crowd: Sendable {
    let inside = Atomic<Int>(0)
    let most = Atomic<Int>(0)
}
