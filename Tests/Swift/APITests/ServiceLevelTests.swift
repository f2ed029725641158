import JSON
import LoopbackClient
import Raft
import Synchronization
import Telemetry
import Testing

@testable import APICore

@Suite("Service levels")
struct ServiceLevelTests {
    @Test("requests count by their class, with those of other nodes, for one hour")
    func window() {
        let minute = Atomic<Int64>(1_000)
        let levels = ServiceLevels(cluster: TestCluster()) {
            WallTime(microsecondsSince1970: minute.load(ordering: .relaxed) * 60_000_000)
        }
        levels.record(.probe, status: 503, elapsed: .seconds(1))
        levels.record(.waiting, status: 200, elapsed: .seconds(9))
        levels.record(.immediate, status: 404, elapsed: .milliseconds(500))
        levels.record(.immediate, status: 503, elapsed: .milliseconds(501))
        #expect(levels.counts == .init(requests: 3, failed: 1, timed: 2, slow: 1))

        minute.store(1_059, ordering: .relaxed)
        let report = ([40, 1, 30, 2] as [UInt8]).flatMap { [UInt8](repeating: 0, count: 7) + [$0] }
        for _ in 0..<2 { levels.receive(report, from: NodeID(2)) }
        levels.receive([1, 2], from: NodeID(3))
        #expect(levels.counts == .init(requests: 43, failed: 2, timed: 32, slow: 3))

        minute.store(1_060, ordering: .relaxed)
        #expect(levels.counts == .init(requests: 40, failed: 1, timed: 30, slow: 2))
        minute.store(1_119, ordering: .relaxed)
        #expect(levels.counts == .init())
    }

    @Test("the route reports the requests that the node served")
    func route() async throws {
        try await TestNode.run { node async throws in
            _ = try await node.get("/api/v1/tasks")
            let availability = try await node.get("/api/v1/system/service-levels").json["availability"]
            #expect(availability?["requests"]?.integer == 1 && availability?["violations"]?.integer == 0)
        }
    }
}
