import Foundation
import Raft
import Testing

@testable import RaftServer
@testable import WriteAheadLog

/// Who may go on alone; that it does is shown by nodes in `OrchestrationTests/MemberChangeTests.quorumLost`.
@Suite("Quorum recovery")
struct QuorumRecoveryTests {
    private static let node = NodeID(1)

    /// A folder made for a running cluster, which has read the log up to the configuration that the node alone once was, and
    /// nothing behind it.
    private func recover(recognized: Set<NodeID>) throws -> QuorumRecovery {
        let folder = NSTemporaryDirectory() + "amas-recovery-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var configuration = RaftServerConfiguration(
            clusterID: TestNode.clusterID, node: Self.node, folder: folder, bootstrap: .empty, peers: [:],
            listen: PeerAddress(host: "127.0.0.1", port: 0), tls: nil, raft: RaftSettings(seed: 1),
            machineVersionMax: 1, softwareVersion: "test")
        configuration.log = DurableLog.Limits(
            maximumPayloadBytes: 256 << 10, maximumFrameBytes: 512 << 10, segmentBytes: 1 << 20)
        try configuration.makeNewFolder()
        try write(Membership(voters: [Self.node]), to: configuration)
        return try QuorumRecovery.run(configuration, machine: Ledger(recognized: recognized)) { _ in [] }
    }

    private func write(_ membership: Membership, to configuration: RaftServerConfiguration) throws {
        let log = try DurableLog.open(
            in: PosixLogStorage(folder: configuration.folder),
            owner: LogOwner(clusterID: configuration.clusterID, nodeID: Self.node.rawValue, group: 0),
            whenEmpty: .refuse, limits: configuration.log
        ).log
        let entry = Entry(index: LogIndex(1), term: Term(1), kind: .configuration, data: membership.encoded()[...])
        _ = try log.append([
            .vote(term: 1, votedFor: Self.node.rawValue),
            .entry(index: 1, term: 1, payload: EntryPayload.encode(entry)[...]),
        ])
        try log.sync()
    }

    @Test("a survivor whose log ends before the cluster took in its folder is refused: alone it could never lead")
    func newcomer() throws {
        let refused = #expect(throws: ServerStartError.self) { try recover(recognized: [NodeID(2)]) }
        #expect(refused?.description.contains("ends before the cluster admitted its data directory") == true)
        #expect(try recover(recognized: [Self.node, NodeID(2)]).last == LogPosition(index: LogIndex(1), term: Term(1)))
    }
}
