import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

// Workers reach any node, repeat their calls and come late. So each process reports on the leases that it saw a moment ago,
// whichever node claimed them, while the leader expires some of them.
extension Process {
    func actForWorkers() {
        // A worker waits for its responses. Without that, this load would outrun a slow state machine for ever.
        guard machine.machineVersion >= ClusterState.workersSince, proposals.pending.count < 4,
            raft.lastLog.index.rawValue < machine.index.rawValue + 16
        else { return }
        var commands: [Command.OneOf_Body] = seenLeases.map(nextReport)
        seenLeases = machine.leasedJobs.prefix(2).map { job in
            .with { ($0.taskID, $0.leaseSha256) = (job.task.key.id, job.record.lease.sha256) }
        }
        if machine.jobCounts(tenant: "default", queue: Workload.queue).waiting > 0 {
            commands.append(.jobsClaimed(claim))
        }
        let batched = commands.enumerated().compactMap { BatchedCommand($1, chain: UInt32($0)) }
        if machine.supportsBatches, batched.count == commands.count, batched.count > 1, proposals.next.isMultiple(of: 2)
        {
            let batch = Command.OneOf_Body.commandsBatched(.with { $0.commands = batched })
            if fitsInLog(batch) { commands = [batch] }
        }
        for command in commands where isAlive { propose(command, for: nil) }
        guard isAlive, raft.standing.role == .leader, let lease = seenLeases.first,
            world.random.workload.chance(perMille: 200)
        else { return }
        let term = raft.standing.term.rawValue
        proposeOutsideSession(.leasesExpired(.with { ($0.proposerTerm, $0.leaseSha256) = (term, [lease.leaseSha256]) }))
    }

    var claim: JobsClaimed {
        let unique: [UInt64] = [id.rawValue, boot.rawValue, proposals.next, world.now]
        return .with {
            ($0.queues, $0.worker, $0.timeoutMilliseconds) = ([Workload.queue], "worker", 3_000)
            $0.isProtocolTwo = machine.keepsJournal
            $0.leaseSha256 = [unique.withUnsafeBytes { Data($0) }]
        }
    }

    /// The same for several entries and on all nodes, so that offers are repeated and come late.
    var waitingClaim: JobsClaimed? {
        guard machine.supportsBatches, let node = machine.nodes.first else { return nil }
        var claim = claim
        claim.offer.number = machine.index.rawValue / 32 + 1
        claim.offer.nodeID = node.id.rawValue
        claim.offer.bootID = node.record.bootID
        let digest: [UInt64] = [0, 0, 0, claim.offer.number]
        claim.leaseSha256 = [digest.withUnsafeBytes { Data($0) }]
        return claim
    }

    /// First a checkpoint, whose value differs between nodes, and then the result.
    private func nextReport(_ holder: StepHolder) -> Command.OneOf_Body {
        guard let key = TaskKey(tenant: "default", id: holder.taskID), machine.checkpoint("c", of: key, step: 0) != nil
        else {
            return .checkpointSaved(
                .with {
                    ($0.holder, $0.name, $0.value) = (
                        holder, "c", Payload(bytes: repeatElement(UInt8(id.rawValue), count: 300))
                    )
                })
        }
        if machine.keepsJournal, let call = nextDurableCall(holder, of: key) { return call }
        var report = StepCompleted()
        (report.taskID, report.outcomeCode, report.finish.outcomeCode) = (holder.taskID, .completed, .completed)
        return .jobReported(.with { ($0.leaseSha256, $0.report) = (holder.leaseSha256, report) })
    }
}
