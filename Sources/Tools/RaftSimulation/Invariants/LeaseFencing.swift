import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

/// Only a lease that has not ended can report, a checkpoint is stored once, and a worker's step completes once.
/// A child starts once, and a wait ends once and only after what it waits for.
struct LeaseFencing {
    private var live: Set<Data> = []
    private var usedOffers: Set<UInt64> = []
    private var checkpointed: Set<String> = []
    private var completed: Set<String> = []
    private var emitted: Set<String> = []
    private var parents: Set<String> = []
    private var recipients: Set<String> = []
    private var finished: Set<String> = []
    private var decided: Set<[String]> = []

    /// - Returns: what the entry has shown, if anything.
    mutating func check(_ entry: Entry, _ applied: Applied) throws(Violation) -> Marks.Mark? {
        guard entry.kind == .command, !applied.isDuplicate,
            let command = try? Command(decoding: Envelope(decoding: entry.data))
        else { return nil }
        let endings: [EventKind] = [.taskCompleted, .taskFailed, .taskCancelled]
        let ended = applied.events.filter { endings.contains($0.kind) }.map(\.record.taskID)
        defer { finished.formUnion(ended) }
        if command.hasHandOff, !applied.newLeases.isEmpty {
            guard usedOffers.insert(command.handOff.offer.number).inserted else {
                throw Violation("LeaseFencing", "an offer gets a second step at \(applied.index)")
            }
            live.formUnion(command.handOff.leaseSha256)
            return .stepHandedOff
        }
        guard case .batch(let outcomes) = applied.outcome else {
            return try check(command, applied.outcome, at: applied.index)
        }
        var mark: Marks.Mark?
        for (batched, outcome) in zip(command.commandsBatched.commands, outcomes) {
            mark = try check(batched.command, outcome, at: applied.index) ?? mark
            if case .jobReported = batched.body, case .task(let key, _) = outcome, ended.contains(key.id) {
                finished.insert(key.id)
            }
        }
        return mark
    }

    private mutating func check(_ command: Command, _ outcome: Outcome, at index: LogIndex) throws(Violation)
        -> Marks.Mark?
    {
        func require(_ holds: Bool, _ text: String) throws(Violation) {
            if !holds { throw Violation("LeaseFencing", "\(text) at \(index)") }
        }
        switch (command.body, outcome) {
        case (.jobsClaimed(let claim), .done(1)): live.formUnion(claim.leaseSha256)
        case (.leasesExpired(let expiry), .done(1)):
            live.subtract(expiry.leaseSha256)
            return .leaseExpired
        case (.checkpointSaved(let checkpoint), .done(let count)):
            try require(live.contains(checkpoint.holder.leaseSha256), "an ended lease stores a checkpoint")
            try require(
                checkpointed.insert(checkpoint.holder.taskID).inserted == (count == 1),
                "a checkpoint is lost or replaced")
        case (.jobReported(let job), .task):
            try require(live.remove(job.leaseSha256) != nil, "an ended lease reports")
            try require(completed.insert(job.report.taskID).inserted, "a step completes twice")
            return .jobCompleted
        case (.jobReported(let job), .rejected(.fenced)):
            try require(!live.contains(job.leaseSha256), "a live lease is refused")
            return .staleLeaseRefused
        case (.streamsWritten(let batch), .done(let count)):
            let holder = batch.writes[0].holder
            let isFirst = live.contains(holder.leaseSha256) && emitted.insert(holder.taskID).inserted
            try require(isFirst == (count == 1), "an item of a stream is lost or doubled")
        case (.modelResponseSaved, .done(let occurrence)), (.modelResponseTaken, .done(let occurrence)):
            try require(occurrence == 1, "a model's response is lost or stored twice")
        case (.messageSent(let message), .task): recipients.insert(message.taskID)
        case (.childSpawned(let spawn), .done(let count)):
            try require(live.contains(spawn.holder.leaseSha256), "an ended lease starts a child")
            try require(parents.insert(spawn.holder.taskID).inserted == (count == 1), "a child is lost or starts twice")
        case (.waitRequested(let request), .done(let count)):
            let name = [request.holder.taskID, request.name]
            let isReady =
                request.wait.children.first.map(finished.contains) ?? recipients.contains(request.holder.taskID)
            try require(live.contains(request.holder.leaseSha256), "an ended lease waits")
            try require((isReady && decided.insert(name).inserted) == (count == 1), "a wait ends early, late or twice")
            return count == 1 ? .waitEnded : nil
        case (.stepSuspended(let suspension), .task):
            try require(live.remove(suspension.holder.leaseSha256) != nil, "an ended lease suspends its step")
            return .stepSuspended
        default: break
        }
        return nil
    }
}
