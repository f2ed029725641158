import FoundationEssentials
import SwiftProtobuf

/// Gives a step or a message to a waiting worker in the entry that creates it (`design/flushes.md`).
extension ClusterState {
    // MARK: Steps

    /// Whether the claim's offer is unused, and the node on which it waits is still running.
    public func isOfferOpen(_ claim: JobsClaimed, tenant: String) -> Bool {
        guard let node = tables.nodes[NumberKey(claim.offer.nodeID)], node.bootID == claim.offer.bootID,
            node.status != .left
        else { return false }
        return claim.queues.count == 1 && claim.queues[0].utf8.count <= limits.identifierBytes
            && claim.leaseSha256.count == 1
            && claim.offer.number > queue(tenant: tenant, name: claim.queues[0]).usedOffer
    }

    mutating func handOff(to claim: JobsClaimed) {
        guard isCreated, isOfferOpen(claim, tenant: entry.tenant) else { return }
        offerReadySteps()
        _ = apply(claim)
    }

    /// A node that lags may propose the offer again after its lease has ended.
    mutating func useOffer(of claim: JobsClaimed) {
        guard claim.queues.count == 1 else { return }
        changeQueue(BytesKey([entry.tenant.utf8, claim.queues[0].utf8])) {
            $0.usedOffer = max($0.usedOffer, claim.offer.number)
        }
    }

    // MARK: Messages

    mutating func applyAndListen(_ command: WaitRequested) -> Outcome {
        let outcome = apply(command)
        guard command.receives, outcome == .done(count: 0), let place = leasedJob(of: command.holder) else {
            return outcome
        }
        var (record, job) = job(at: place)
        record.jobs[job].lease.receivingWait = command.name
        putTask(record, at: place.task)
        return outcome
    }

    mutating func applyAndDeliver(_ message: MessageSent) -> Outcome {
        let outcome = apply(message)
        guard case .task(let key, _) = outcome else { return outcome }
        for job in tables.tasks[key]?.jobs ?? [] where !job.lease.receivingWait.isEmpty {
            guard let row = checkpoint(job.lease.receivingWait, of: key, step: job.step),
                row.wait.topics.contains(where: { Bytes.equal($0, message.topic) })
            else { continue }
            var take = WaitRequested()
            take.holder.taskID = key.id
            take.holder.step = job.step
            take.holder.leaseSha256 = job.lease.sha256
            take.name = job.lease.receivingWait
            take.call = row.details.call
            take.takesOutcome = true
            _ = apply(take)
        }
        return outcome
    }
}
