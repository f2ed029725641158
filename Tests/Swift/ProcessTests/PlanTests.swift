import Glibc
import LoopbackClient
import LoopbackServer
import Synchronization
import Testing

/// Tasks of several steps, whose nodes die in the midst of them.
extension ProcessTests {
    @Test("300 plans of every shape are done while nodes die and halt: no step twice, no event under two names")
    func plans() async throws {
        let receiver = try WebhookReceiver()
        defer { receiver.stop() }
        let environment = ["AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.0/8", "AMAS_EGRESS_ALLOW_HTTP": "true"]
        try await ClusterProcesses.run(environment: environment) { cluster in
            // A long task may be with each node when that goes, and is innocent.
            let patience = #"{"poison_node_deaths":10,"default_max_attempts":10}"#
            let changed = try await cluster.request(
                cluster.balancerPort, "PATCH", "/api/v1/cluster/settings", body: patience)
            #expect(changed.status == 200)
            let load = Load(cluster) { Plans.task($0, receiver: receiver.url) }
            let follower = EventFollower(cluster, ports: [cluster.balancerPort])
            try await follower.follow {
                let secondsToLeave = try await load.run(
                    throughBalancer: 6, toEachNode: 0, paceMilliseconds: 250
                ) { () async throws -> [Double] in
                    var seconds: [Double] = []
                    for (round, node) in cluster.nodes.enumerated() {
                        try await until("more tasks") { load.acceptedCount >= (round + 1) * 80 }
                        // A plan takes milliseconds, so by chance no node might have one that is half done.
                        receiver.isHolding = true
                        try await until("plans wait for the receiver") { receiver.heldCount >= 6 }
                        let begun = ContinuousClock.now
                        try await cluster.kill(node.name, round == 1 ? "STOP" : "KILL")
                        receiver.isHolding = false
                        let others = cluster.nodes.filter { $0.name != node.name }.map(\.port)
                        try await until("others have all its tasks") {
                            try await cluster.tasksRunning(on: node.name, asSeenBy: others[0]) == 0
                        }
                        seconds.append(((ContinuousClock.now - begun) / .seconds(1) * 10).rounded() / 10)
                        if round == 1 {
                            try await cluster.kill(node.name, "CONT")
                        } else {
                            try await cluster.start(node.name, environment: environment)
                        }
                        try await cluster.waitUntilReady()
                    }
                    try await until("the last tasks") { load.acceptedCount >= 300 }
                    return seconds
                }
                let replay = try await cluster.expectEachTaskOnce(load, [follower])
                #expect(load.report.failedThroughBalancer == [])
                #expect(Set(replay.completions.values) == [1], "a finished step ran again")
                #expect(!replay.resumed.isEmpty, "no task went on behind a finished step")
                // Genuine, forged and unsigned: each has one name, however often the step began.
                let names = receiver.names
                #expect(!names.isEmpty && names.values.allSatisfy { $0.count == 3 }, "\(names.values.map(\.count))")
                print(
                    """
                    \(load.acceptedCount) plans, \(replay.completions.count) steps, \(replay.resumed.count) tasks went on \
                    behind what they had; \(receiver.deliveries) deliveries of \(names.count) events; \(replay.fenced) late \
                    commands fenced; others had the tasks of a dead or halted node after \(secondsToLeave) s
                    """)
            }
        }
    }
}

private enum Plans {
    /// In turn: side by side, one after the other, a diamond with an effect in it, and what the selector makes of it.
    static func task(_ number: Int, receiver: String) -> String {
        let code = #""code":"func f\#(number)(_ x: Int) -> Int { return x / 0 }""#
        let data = #""data":"a,b\n1,\#(number)\n2,x\n""#
        let agents = #""agents":["code_analysis","data_agent"],"parameters":{\#(code),\#(data)}"#
        let head = #""title":"plan \#(number)","task_type":"code_analysis""#
        switch number % 4 {
        case 0: return #"{\#(head),\#(agents),"strategy":"parallel"}"#
        case 1: return #"{\#(head),\#(agents),"strategy":"sequential"}"#
        case 2:
            let event = #""target":"\#(receiver)/\#(number)","platform":"github","secret":"quiet-harbour-81""#
            return #"""
                {\#(head),"plan":{"steps":[
                {"id":"last","agent":"code_analysis","needs":["event","folder"],"parameters":{\#(code)}},
                {"id":"event","agent":"integration_agent","needs":["first"],"parameters":{\#(event)}},
                {"id":"folder","agent":"code_analysis","needs":["first"],"parameters":{"target":"Sources/Consensus/Raft"}},
                {"id":"first","agent":"data_agent","parameters":{\#(data)}}]}}
                """#
        default: return #"{\#(head),"parameters":{\#(code)}}"#
        }
    }
}

/// Takes every delivery, and notes by what names events come to each address.
private final class WebhookReceiver: Sendable {
    private struct Seen {
        var names: [String: Set<String>] = [:]
        var deliveries = 0
        var isHolding = false
        var heldCount = 0
    }

    private let server: LoopbackServer
    private let seen: Arrivals

    private final class Arrivals: Sendable {
        let value = Mutex(Seen())
    }

    init() throws {
        let seen = Arrivals()
        self.seen = seen
        server = try LoopbackServer { connection, request in
            seen.value.withLock {
                $0.names[request.target, default: []].insert(request["x-github-delivery"] ?? "")
                $0.deliveries += 1
                $0.heldCount += 1
            }
            while seen.value.withLock({ $0.isHolding }) { usleep(10_000) }
            seen.value.withLock { $0.heldCount -= 1 }
            try connection.respond(202)
            return .keep
        }
    }

    var url: String { server.url("/events") }
    var names: [String: Set<String>] { seen.value.withLock { $0.names } }
    var deliveries: Int { seen.value.withLock { $0.deliveries } }
    /// The number of deliveries that wait for their response.
    var heldCount: Int { seen.value.withLock { $0.heldCount } }

    var isHolding: Bool {
        get { seen.value.withLock { $0.isHolding } }
        set { seen.value.withLock { $0.isHolding = newValue } }
    }

    func stop() {
        isHolding = false
        server.stop()
    }
}
