import Raft
import SwiftProtobuf
import Testing

@testable import ClusterState

@Suite("Backups")
struct BackupTests {
    private static let version = ClusterState.supportedMachineVersion
    private let source = MemoryPayloads()
    private let cluster: Cluster

    /// Three members, a fourth on its way, and a task that runs and has a payload beside the state.
    init() throws {
        var cluster = try Cluster(nodes: 3, version: Self.version)
        cluster.state.payloadSource = source
        let members = (UInt64(1)...4).map { id in
            MemberAdded.with {
                $0.nodeID = id
                $0.roleCode = .voter
            }
        }
        try cluster.propose(.membersFounded(.with { $0.members = Array(members.prefix(3)) }))
        try cluster.propose(.memberAdded(members[3]))
        source.take(try cluster.submit("large") { $0.parameters = Payload(bytes: PayloadTests.noise(4_100)) })
        try cluster.start("large", steps: [0])
        self.cluster = cluster
    }

    private func write(_ state: ClusterState) async throws -> [UInt8] {
        var writer = BackupWriter(state)
        var bytes: [UInt8] = []
        while let piece = try await writer.next() { bytes += piece }
        return bytes
    }

    private func read(_ bytes: [UInt8], supporting version: UInt32 = Self.version) throws -> ClusterState {
        var reader = BackupReader(supporting: version)
        try reader.append(bytes[...])
        return try reader.finish()
    }

    @Test("state and payloads come back as they were, whatever the pieces", arguments: [1, 7, 1_000, 1_000_000])
    func roundTrip(pieces: Int) async throws {
        let bytes = try await write(cluster.state)
        var reader = BackupReader()
        var payloads: [StateHash: [UInt8]] = [:]
        for start in stride(from: 0, to: bytes.count, by: pieces) {
            for payload in try reader.append(bytes[start...].prefix(pieces)) {
                payloads[payload.digest] = payload.bytes
            }
        }
        #expect(try reader.finish().canonicalDigest() == cluster.state.canonicalDigest())
        #expect(!payloads.isEmpty && payloads == source.bytes)
    }

    @Test("no byte can be changed, cut off or added")
    func damage() async throws {
        let bytes = try await write(cluster.state)
        // One byte of a payload is like the next.
        for place in bytes.indices where place < bytes.count - 4_090 || place == bytes.count - 1 {
            var changed = bytes
            changed[place] ^= 1 << UInt8(place % 8)
            #expect(throws: BackupError.self, "byte \(place)") { try read(changed) }
            #expect(throws: BackupError.truncated) { try read(Array(bytes[..<place])) }
        }
        #expect(throws: BackupError.damaged) { try read(bytes + [0]) }
    }

    @Test("an older program says that it is too old")
    func newer() async throws {
        let bytes = try await write(cluster.state)
        #expect(throws: BackupError.upgradeRequired(machineVersion: Self.version)) {
            try read(bytes, supporting: Self.version - 1)
        }
    }

    @Test("a payload that cannot be read ends the backup")
    func missingPayload() async throws {
        source.bytes = [:]
        await #expect(throws: PayloadError.gone) { try await write(cluster.state) }
    }

    @Test("a former member or a new node goes on alone, and is given what ran", arguments: [1, 9] as [UInt64])
    func refounding(node: UInt64) async throws {
        var restored = cluster
        restored.term = Term(50)
        Refounding(node: NodeID(node), name: "heir", peerAddress: "heir:1", generation: 3, wallTimeMicroseconds: 4_242)
            .apply(to: &restored.state, term: restored.term, folder: Incarnation(77), tenant: "default")
        restored.state = try read(await write(restored.state))
        #expect(restored.state.generation == 3 && restored.state.nodes.isEmpty)
        #expect(restored.state.members.map(\.id) == [NodeID(node)])
        let line = try #require(restored.state.auditRecords(from: 1, limit: 10).last?.record.line)
        #expect(["action", "time_us"].map { AuditLine.member($0, of: line) } == ["backup.restore", "4242"])
        let applied = try restored.propose(
            .nodeAvailable(
                .with {
                    ($0.nodeID, $0.bootID, $0.incarnation) = (node, 2, 77)
                    ($0.name, $0.slots, $0.machineVersionMax) = ("heir", 4, Self.version)
                }))
        #expect(applied.outcome == .done(count: 1))
        restored.pass(milliseconds: 60_000)
        try restored.fireAllTimers()
        #expect(try restored.task("large").record.epoch > cluster.task("large").record.epoch)
        Invariants.check(restored.state, "after the restore")
    }
}
