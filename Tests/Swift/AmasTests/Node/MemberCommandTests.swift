import LoopbackServer
import Testing

@Suite("Members by command, on real nodes")
struct MemberCommandTests {
    @Test("a newcomer that is added with a wrong address: why it is not reached is said, and the right one is taken")
    func wrongAddress() async throws {
        let nodes = try await TestNodes(2, founders: 1)
        let first = try nodes.serve(1)
        try await nodes.waitUntilReady([1: first])
        func add(_ port: Int, seconds: Int) async throws -> Binary.Outcome {
            try await nodes.client(
                "cluster", "add", "2", "--peer", "127.0.0.1:\(port)", "--timeout", "\(seconds)", urls: nodes.url(1))
        }
        let wrong = try await add(try TestPort.next(), seconds: 6)
        #expect(wrong.code == 5, "\(wrong.error)")
        #expect(wrong.error.contains("node2 is unreachable: connection refused"))
        let newcomer = try nodes.serve(2)
        let right = try await add(nodes.ports[1].peer, seconds: 60)
        #expect(right.code == 0, "\(right.error)")
        try await nodes.waitUntilReady([2: newcomer])
        let other = try await add(try TestPort.next(), seconds: 6)
        #expect(other.code == 1 && other.error.contains("amas cluster remove 2 first"), "\(other.error)")
    }
}
