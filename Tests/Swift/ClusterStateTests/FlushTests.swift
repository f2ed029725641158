import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@Suite("Batches and hand-offs")
struct FlushTests {
    private func newCluster() throws -> Cluster {
        try Cluster(nodes: 2, slots: 4, settings: Settings(), version: ClusterState.batchesSince)
    }

    private func saving(_ name: String, by holder: StepHolder, chain: UInt32) -> BatchedCommand {
        var command = BatchedCommand()
        command.chain = chain
        command.checkpointSaved.holder = holder
        command.checkpointSaved.name = name
        command.checkpointSaved.value = Payload(bytes: "1".utf8)
        return command
    }

    /// Submits a task together with a claim that waits on node 1.
    private func submit(_ id: String, offer: UInt8, to cluster: inout Cluster) throws -> StateHash? {
        var command = Command()
        command.submitTask.taskID = id
        command.submitTask.spec = .simple
        command.submitTask.spec.steps[0].queue = "q"
        command.handOff.queues = ["q"]
        command.handOff.worker = "w"
        command.handOff.timeoutMilliseconds = 3_000
        command.handOff.leaseSha256 = [Data(repeating: offer, count: 32)]
        command.handOff.offer.number = UInt64(offer)
        command.handOff.offer.nodeID = cluster.session.node.rawValue
        command.handOff.offer.bootID = cluster.session.boot.rawValue
        let envelope = try Envelope(command: command, session: nil, sequence: 0, floor: 0, tenant: "default")
        return try cluster.apply(envelope.encoded()).newLeases.first
    }

    @Test("a rejection skips only the rest of its chain, and a repeated entry has the same outcomes after a restart")
    func chains() throws {
        var cluster = try newCluster()
        try cluster.submit("a") { $0.steps[0].queue = "q" }
        let holder = try #require(try cluster.claim())
        var batch = CommandsBatched()
        batch.commands = ["first", "", "third"].map { saving($0, by: holder, chain: 0) }
        batch.commands.append(saving("other", by: holder, chain: 1))
        let expected = Outcome.batch([.done(count: 1), .rejected(.invalid(field: "name")), .skipped, .done(count: 1)])
        #expect(try cluster.request(.commandsBatched(batch), sequence: 50).outcome == expected)
        try cluster.restart()
        #expect(try cluster.request(.commandsBatched(batch), sequence: 50).outcome == expected)
        #expect(try cluster.checkpoint("third", of: "a") == nil)
    }

    @Test("an offer gets one step, also after its lease has ended, and none once its node has left")
    func offers() throws {
        var cluster = try newCluster()
        let lease = try #require(try submit("a", offer: 1, to: &cluster))
        #expect(try cluster.status("a") == .executing)
        var holder = StepHolder()
        holder.leaseSha256 = Data(lease.bytes)
        try cluster.expire(holder)
        #expect(try submit("b", offer: 1, to: &cluster) == nil)
        #expect(try submit("c", offer: 2, to: &cluster) != nil)
        try cluster.leave(1)
        #expect(try submit("d", offer: 3, to: &cluster) == nil)
    }
}
