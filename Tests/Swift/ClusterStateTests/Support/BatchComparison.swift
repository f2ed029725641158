import Raft
import SwiftProtobuf
import TestSupport

@testable import ClusterState

/// Draws batches, and compares each with its commands in entries of their own.
struct BatchComparison {
    enum Kind: String, CaseIterable {
        case checkpoint, stream, wait, child, report, completion, turnCommit, suspension, approval, replayReport, claim
        case take, sentTurn
    }

    /// How often each kind of command was applied, and how often it was accepted.
    private(set) var applied: [Kind: Int] = [:]
    private(set) var accepted: [Kind: Int] = [:]
    private(set) var skipped = 0
    /// The batches whose reports have brought back more than one evicted conversation.
    private(set) var withSeveralLoads = 0

    var summary: String {
        let kinds = Kind.allCases.map { "\($0) \(accepted[$0] ?? 0)/\(applied[$0] ?? 0)" }.joined(separator: ", ")
        return "\(kinds) accepted; \(skipped) skipped; \(withSeveralLoads) batches with several loads"
    }

    /// Applies a batch to the cluster, and returns how its outcomes and rows differ from those of its commands.
    mutating func applyBatch(to cluster: inout Cluster, _ generator: inout CommandGenerator) throws -> [String] {
        // The revisions of the batch then stand out from all other numbers, and the IDs that are drawn stay unique.
        cluster.state.position.index = LogIndex(max(5_000_000, cluster.state.index.rawValue + 20))
        let origin = cluster.state
        var single = cluster
        var batch = CommandsBatched()
        var expected: [Outcome] = []
        var brokenChains: Set<UInt32> = []
        let count = 1 + generator.random.below(8)
        for place in 1...count {
            var command = generator.batchedCommand(single.state, isLast: place == count)
            while place > 1,
                Self.namesEpoch(in: command, after: origin.index, entries: count)
                    || Self.needsSecondIncarnation(command, in: single, since: origin)
            {
                command = generator.batchedCommand(single.state, isLast: place == count)
            }
            let outcome = brokenChains.contains(command.chain) ? nil : try single.applyAlone(command)
            if outcome?.breaksChain == true { brokenChains.insert(command.chain) }
            batch.commands.append(command)
            expected.append(outcome ?? .skipped)
            note(command, outcome)
        }
        if single.state.loadingConversationCount > origin.loadingConversationCount + 1 { withSeveralLoads += 1 }

        let result = try cluster.propose(.commandsBatched(batch))
        let difference = StateDifference(since: origin, entries: count)
        var found = difference.rows(single.state, cluster.state)
        let outcomes = [Outcome.batch(expected), result.outcome].map { difference.withoutRevisions("\($0)") }
        if outcomes[0] != outcomes[1] { found += ["- \(outcomes[0])", "+ \(outcomes[1])"] }
        // The index of the entry is the epoch of an assignment.
        if Set(result.assigned).count < result.assigned.count { found.append("a task is assigned twice") }
        return found
    }

    /// An epoch is the index of an entry, so it differs between a batch and its commands one by one. No proposer can
    /// know an epoch that its own batch creates.
    private static func namesEpoch(in command: BatchedCommand, after origin: LogIndex, entries: Int) -> Bool {
        let text = command.textFormatString()
        return (1...UInt64(entries)).contains { text.contains("epoch: \(origin.rawValue + $0)\n") }
    }

    /// An incarnation is the revision of an entry, so a further new conversation in it waits for a load, which gives it
    /// another one. `CustomerTests.sentTurnsInOneEntry` covers that.
    private static func needsSecondIncarnation(
        _ command: BatchedCommand, in cluster: Cluster, since origin: ClusterState
    )
        -> Bool
    {
        guard case .childSpawned(let child) = command.body, child.targetCode != .origin,
            cluster.conversation(child.turn.name) == nil,
            !cluster.state.mayBeArchived(child.turn.name, tenant: "default")
        else { return false }
        return cluster.state.tables.conversations.rows.contains { origin.tables.conversations[$0.key] == nil }
    }

    private mutating func note(_ command: BatchedCommand, _ outcome: Outcome?) {
        guard let outcome, let kind = Self.kind(of: command) else {
            skipped += 1
            return
        }
        applied[kind, default: 0] += 1
        if case .rejected = outcome { return }
        accepted[kind, default: 0] += 1
    }

    private static func kind(of command: BatchedCommand) -> Kind? {
        switch command.body {
        case .checkpointSaved(let checkpoint): checkpoint.takenMessages.isEmpty ? .checkpoint : .take
        case .streamsWritten: .stream
        case .waitRequested: .wait
        case .childSpawned(let child): child.targetCode != .origin ? .sentTurn : child.hasTurn ? .report : .child
        case .jobReported(let report): report.hasConversation ? .turnCommit : .completion
        case .stepSuspended: .suspension
        case .approvalRequested: .approval
        case .replayReported: .replayReport
        case .jobsClaimed: .claim
        case nil: nil
        }
    }
}

extension Cluster {
    fileprivate mutating func applyAlone(_ command: BatchedCommand) throws -> Outcome {
        guard let body = command.command.body else { fatalError("the generator draws whole commands") }
        var alone = self
        let outcome = try propose(body).outcome
        guard case .streamsWritten = body else { return outcome }
        // A batch reports a write that apply has ignored as a rejection, so that its chain stops.
        guard case .batch(let outcomes) = try alone.propose(.commandsBatched(.with { $0.commands = [command] })).outcome
        else { return outcome }
        return outcomes[0]
    }
}
