import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@Suite("Checkpoints whose function must not run twice")
struct SettlementTests {
    private func reservation(by holder: StepHolder) -> Command.OneOf_Body {
        var command = CheckpointSaved()
        (command.holder, command.name) = (holder, "mail")
        (command.details.contentCode, command.details.onceCode, command.details.call) = (.pending, .started, "call")
        return .checkpointSaved(command)
    }

    private func mail(in cluster: Cluster) throws -> CheckpointRecord {
        try #require(cluster.state.checkpoints(of: key("a"), step: 0).first { $0.name == "mail" }).record
    }

    /// The failed attempt also asks to forget the error.
    private func failedAsUnknown() throws -> Cluster {
        var cluster = try Cluster(nodes: 2, version: ClusterState.onceCheckpointsSince)
        try cluster.submitToWorkers("a")
        let lease = try cluster.lease()
        try cluster.save("earlier", "1", by: lease)
        try cluster.request(reservation(by: lease))
        var unknown = CheckpointSaved()
        (unknown.holder, unknown.name, unknown.value) = (lease, "mail", Payload(bytes: "{}".utf8))
        (unknown.details.contentCode, unknown.details.onceCode, unknown.details.call) = (.error, .unknown, "call")
        try cluster.request(.checkpointSaved(unknown))
        try cluster.save("parallel", "2", by: lease)
        var failure = JobReported()
        (failure.leaseSha256, failure.forgotten) = (lease.leaseSha256, ["mail"])
        (failure.report.taskID, failure.report.step) = (lease.taskID, lease.step)
        (failure.report.outcomeCode, failure.report.finish) = (.failed, .failed)
        #expect(try cluster.request(.jobReported(failure)).rejection == nil)
        try cluster.restart()
        return cluster
    }

    @Test("only the first reservation of a name is stored")
    func reserving() throws {
        var cluster = try Cluster(nodes: 2, version: ClusterState.onceCheckpointsSince)
        try cluster.submitToWorkers("a")
        let lease = try cluster.lease()
        try cluster.save("mail", .pending, call: "call", by: lease)
        try cluster.request(reservation(by: lease))
        let first = try mail(in: cluster)
        try cluster.request(reservation(by: lease))
        #expect(try first.details.onceCode == .started && mail(in: cluster) == first)
    }

    @Test("a settlement changes only its checkpoint", arguments: ["7", ""])
    func settling(value: String) throws {
        var cluster = try failedAsUnknown()
        #expect(try mail(in: cluster).details.onceCode == .unknown)
        let other = try cluster.resume("a") { $0.resumption.settlement.checkpoint = "earlier" }
        #expect(other.rejection == .invalid(field: "settle"))

        try cluster.resume("a") { command in
            command.resumption.settlement.checkpoint = "mail"
            command.resumption.settlement.value = Data(value.utf8)
        }
        let details = try mail(in: cluster).details
        #expect(details.onceCode == (value.isEmpty ? .unspecified : .settled))
        #expect(details.contentCode == (value.isEmpty ? .pending : .value))
        #expect(cluster.names(of: "a").sorted() == ["earlier", "mail", "parallel"])
    }

    @Test("only a resume from the checkpoint itself lets its function start again", arguments: ["earlier", "mail"])
    func resuming(from: String) throws {
        var cluster = try failedAsUnknown()
        try cluster.resume("a", from: from)
        #expect(try mail(in: cluster).details.onceCode == (from == "mail" ? .unspecified : .started))
    }
}
