import ClusterState
import Foundation
import Raft
import SwiftProtobuf
import Testing

@Suite("Secrets, pinned commits and large parameters")
struct InputTests {
    private func cluster(version: UInt32 = ClusterState.inputsSince) throws -> Cluster {
        var limits = Limits()
        limits.secrets = 2
        return try Cluster(nodes: 1, limits: limits, version: version)
    }

    private func secret(_ name: String, owner: String? = "ann", observing revision: UInt64 = 0) -> Command.OneOf_Body {
        .secretChanged(
            .with {
                ($0.name, $0.observedRevision) = (name, revision)
                if let owner { $0.record.owner = owner }
            })
    }

    @Test("a secret changes only from the revision that was read, is limited in number, and survives a restart")
    func secrets() throws {
        var cluster = try cluster()
        let rejections = try ["a", "a", "b", "c"].map { try cluster.request(secret($0)).rejection }
        #expect(rejections == [nil, .stale, nil, .tooMany(limit: 2)])
        try cluster.restart()
        let revision = try #require(cluster.state.secret(tenant: "default", name: "a")).revision
        #expect(try cluster.request(secret("a", owner: nil, observing: revision)).rejection == nil)
        #expect(cluster.state.secrets(tenant: "default").map(\.name) == ["b"])
    }

    @Test("the first commit pinned for a target holds, and a fenced node pins none")
    func pins() throws {
        var cluster = try cluster()
        try cluster.submit("t") { $0.uploads = ["upload_1"] }
        let epoch = try #require(cluster.state.task(key("t"))).record.epoch
        for (commit, epoch) in [("00", epoch + 1), ("aa", epoch), ("bb", epoch)] {
            try cluster.propose(
                .commitPinned(.with { ($0.taskID, $0.epoch, $0.pin) = ("t", epoch, .init(commit, of: "r")) }))
        }
        try cluster.restart()
        #expect(["r", "s"].map { cluster.state.task(key("t"))?.record.pinnedCommit(of: $0) } == ["aa", nil])
        #expect(cluster.state.uploadsInUse == ["upload_1"])
        try cluster.complete("t", finish: .completed)
        #expect(cluster.state.uploadsInUse.isEmpty)
    }

    @Test("version 7 refuses what version 8 adds", arguments: [UInt32(7), 8])
    func versions(version: UInt32) throws {
        var cluster = try cluster(version: version)
        let refusal: Rejection? = version == 7 ? .invalid(field: "machine_version") : nil
        #expect(try cluster.request(secret("a")).rejection == refusal)
        #expect(try cluster.submit("t") { $0.secret = "a" }.rejection == refusal)
        let large = try cluster.submit("u") { $0.parameters = Payload(bytes: [UInt8](repeating: 32, count: 300 << 10)) }
        #expect(large.rejection == (version == 7 ? .tooLarge(limitBytes: 256 << 10) : nil))
    }
}
