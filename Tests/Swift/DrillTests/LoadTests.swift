import NIOCore
import NIOPosix
import Testing

@testable import amas_drill

@Suite("Load")
struct LoadTests {
    @Test("requests keep their schedule while nothing answers, and none is sent twice")
    func openLoop() async throws {
        let connections = Recorder<any Channel>()
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { connections.append(channel) }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let endpoint = Endpoint(host: "127.0.0.1", port: try #require(server.localAddress?.port))
        let load = LoadGenerator(sender: RequestSender(endpoint: endpoint, clock: DrillClock()), seed: 1)
        let traffic = Task { try await load.run(Workload(rate: 50, timeoutSeconds: 120)) }
        try await wait(for: "20 requests at once") { connections.values.count >= 20 }
        #expect(load.operations.isEmpty)

        traffic.cancel()
        async let _ = wait(for: "the end of the test") {
            for connection in connections.values { connection.close(promise: nil) }
            return false
        }
        try await traffic.value
        let due = load.operations.map(\.due).sorted()
        #expect(due.count == connections.values.count && load.availability == 0)
        #expect(zip(due, due.dropFirst()).allSatisfy { abs($1 - $0 - 0.02) < 1e-9 })
    }

    @Test("a key is created until its task is known, and reads go on meanwhile")
    func plan() {
        var plan = RequestPlan(seed: 1)
        func next(_ count: Int) -> String {
            (0..<count).map { _ in plan.next(of: Workload(taskPercent: 0)) }.map { "\($0.kind) \($0.key)" }
                .joined(separator: ", ")
        }
        #expect(next(3) == "create 1, create 1, create 1")
        plan.created("t1", key: 1)
        #expect(next(5) == "read 1, cancel 1, read 1, create 1, read 1")
        #expect(next(5) == "create 2, create 2, read 1, read 1, create 2")
    }
}
