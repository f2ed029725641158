import NIOCore
import Raft
import Testing

@testable import RaftServer

@Suite("An idle cluster")
struct IdleTests {
    @Test("its leader sends heartbeats only with housekeeping, and serves the next request")
    func heartbeats() async throws {
        try await TestCluster.run(
            3,
            configure: { configuration in
                configuration.raft.heartbeatMilliseconds = 5
                configuration.limits.idleAfterMilliseconds = 0
            }
        ) { cluster in
            let leader = try await cluster.leader()
            let server = try cluster.server(leader)
            _ = try await cluster.propose("before", at: leader)
            await condition { server.links.allSatisfy(\.isUp) }
            let start = ContinuousClock.now
            let before: UInt64 = try #require(server.links.first).framesSent
            try await Task.sleep(for: .seconds(1))
            let frames: UInt64 = try #require(server.links.first).framesSent - before
            // A heartbeat every 5 ms would be five times this bound. Clock probes are frames too.
            let bound = UInt64(start.duration(to: .now) / .milliseconds(25))
            #expect((1...bound).contains(frames))
            _ = try await cluster.propose("after", at: leader)
        }
    }

    @Test("a short election timeout keeps the heartbeat interval")
    func shortElectionTimeout() {
        var settings = RaftSettings(seed: 1)
        #expect(ServerLimits().allowsIdleHeartbeats(with: settings))
        settings.electionMilliseconds = 400
        #expect(!ServerLimits().allowsIdleHeartbeats(with: settings))
    }

    @Test("a link shows its last contact without waiting for the ping interval")
    func lastContact() async throws {
        try await TestCluster.run(3, configure: { $0.transport.pingInterval = .minutes(10) }) { cluster in
            let server = try cluster.server(try await cluster.leader())
            await condition { server.links.allSatisfy { $0.framesReceived > 3 && $0.silence != nil } }
            #expect(server.links.count == 2)
        }
    }
}
