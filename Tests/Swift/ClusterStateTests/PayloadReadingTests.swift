import SwiftProtobuf
import Synchronization
import Testing

@testable import ClusterState

@Suite("Reading payloads")
struct PayloadReadingTests {
    private final class Source: PayloadSource {
        let (memory, disk): ([StateHash: [UInt8]], [StateHash: [UInt8]])
        let handovers = Atomic<Int>(0)

        init(memory: BroughtPayload, disk: BroughtPayload) {
            (self.memory, self.disk) = ([memory.digest: memory.bytes], [disk.digest: disk.bytes])
        }

        func resident(_ digest: StateHash) -> [UInt8]? { memory[digest] }

        func read(_ digest: StateHash) throws(PayloadError) -> [UInt8] {
            guard handovers.load(ordering: .relaxed) > 0, let bytes = disk[digest] else { throw .gone }
            return bytes
        }

        func perform(_ body: @escaping @Sendable () -> Void) {
            handovers.add(1, ordering: .relaxed)
            body()
        }
    }

    @Test("only a read that needs the disk leaves the caller's thread")
    func handover() async throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.supportedMachineVersion)
        let parameters = [
            "small": Array("{}".utf8), "memory": PayloadTests.noise(9_000, seed: 1),
            "disk": PayloadTests.noise(9_000, seed: 2),
        ]
        var brought: [String: BroughtPayload] = [:]
        for (id, bytes) in parameters {
            brought[id] = try cluster.submit(id) { $0.parameters = Payload(bytes: bytes) }.payloads.first
        }
        let source = Source(memory: try #require(brought["memory"]), disk: try #require(brought["disk"]))
        cluster.state.payloadSource = source
        for (id, expected) in [("small", 0), ("memory", 0), ("disk", 1)] {
            let payload = try #require(TaskKey(tenant: "default", id: id).flatMap(cluster.state.task)).spec.parameters
            #expect(await cluster.state.reading { try? $0.content(of: payload) } == parameters[id])
            let handovers = source.handovers.load(ordering: .relaxed)
            #expect(handovers == expected)
        }
    }
}
