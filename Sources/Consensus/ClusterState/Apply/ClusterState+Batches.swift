import Raft
import SwiftProtobuf

/// Applies the commands of a worker's flush in one entry (`design/flushes.md`).
extension ClusterState {
    /// A claim may follow them.
    public static let commandsPerBatch: Int = 128
    private static let commandNumberBits: UInt64 = 8

    public var supportsBatches: Bool { machineVersion >= Self.batchesSince }

    mutating func apply(_ batch: CommandsBatched) -> Outcome {
        guard batch.commands.count <= Self.commandsPerBatch + 1, !batch.commands.dropLast().contains(where: \.isClaim)
        else { return .rejected(.invalid(field: "commands")) }
        var brokenChains: Set<UInt32> = []
        var outcomes: [Outcome] = []
        for batched in batch.commands {
            guard !brokenChains.contains(batched.chain) else {
                outcomes.append(.skipped)
                continue
            }
            if hasIndependentBatchCommands {
                begin(batched, isFirst: outcomes.isEmpty)
            } else if batched.isClaim {
                offerReadySteps()
            }
            let outcome = perform(inBatch: batched)
            if outcome.breaksChain { brokenChains.insert(batched.chain) }
            outcomes.append(outcome)
        }
        return .batch(outcomes)
    }

    /// Ends the previous command as the end of its entry would, and gives this one what an entry of its own would have.
    private mutating func begin(_ batched: BatchedCommand, isFirst: Bool) {
        if !isFirst {
            continueWork()
            trimEvents()
            entry.renewBounds(limits)
            entry.commandNumber += 1
            entry.earlierAssignments = entry.assignments.count
        }
        // Admission reads the size, and only a child is subject to admission.
        if case .childSpawned = batched.body {
            entry.bodyBytes = UInt64(CanonicalEncoder.bytes(of: batched.command).count)
        }
    }

    /// A number that orders the commands of the log, also those of one batch.
    var commandPosition: UInt64 {
        let index = position.index.rawValue
        return hasIndependentBatchCommands ? index << Self.commandNumberBits | entry.commandNumber : index
    }

    private mutating func perform(inBatch batched: BatchedCommand) -> Outcome {
        let outcome = perform(batched.command)
        guard case .streamsWritten(let command) = batched.body, case .done = outcome else { return outcome }
        // A write is ignored rather than rejected, but a checkpoint must not be stored without the items before it.
        for write in command.writes {
            guard let place = leasedJob(of: write.holder) else { return .rejected(.fenced(current: Epoch(0))) }
            guard streamPart(write.part, ofStep: place.step, of: place.task) != nil else {
                return .rejected(.tooMany(limit: UInt64(StreamLimits.partsPerTask)))
            }
        }
        return outcome
    }

    /// Creates the jobs that would otherwise appear only at the end of the entry.
    mutating func offerReadySteps() {
        continueConversations()
        sendToWorkers()
    }
}

extension Outcome {
    /// The outcome of a command in a batch that follows a rejected one of its chain.
    public static let skipped: Outcome = .rejected(.stale)

    /// An ended lease fences each later command by itself, so a repeated completion is still recognised.
    public var breaksChain: Bool {
        switch self {
        case .done, .task, .replayed, .batch, .rejected(.fenced): false
        case .rejected: true
        }
    }
}
