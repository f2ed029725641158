import ClusterState
import Raft
import SwiftProtobuf

/// The turns of a conversation end once and in the order of their acceptance. Each starts from the state of the one
/// before, unless the owner has accepted a loss. A token sends no more than it may, and nothing after its end.
/// A steering message is taken once, and completes with its taker or not at all. An erasure keeps its customer's work out.
struct TurnOrder {
    private struct Conversation {
        var openTurns: [String] = []
        var lastTurn: String?
        /// Nil after a loss was accepted.
        var state: Payload? = TurnOrder.emptyState
        /// The messages that each token has left.
        var tokens: [UInt64: UInt32] = [:]
    }

    static let keyWithCustomer = "c"
    static let emptyState = Payload(bytes: "empty".utf8)
    static let messagesPerToken: UInt32 = 2

    private var conversations: [String: Conversation] = [:]
    private var keysByTask: [String: String] = [:]
    /// The taker of each taken message, until the taker ends.
    private var takers: [String: String] = [:]
    /// The turns that the commands of the current entry complete.
    private var completing: Set<String> = []
    private var isErasing = false
    /// Tasks of the conversation that was deleted last.
    private(set) var lastErasedTurns: [String] = []

    var hasOpenTurns: Bool { conversations.values.contains { !$0.openTurns.isEmpty } }

    /// - Returns: what the entry has shown, if anything.
    mutating func check(_ entry: Entry, _ applied: Applied) throws(Violation) -> Marks.Mark? {
        defer {
            for event in applied.events where event.kind == .taskFailed || event.kind == .taskCancelled {
                guard let key = keysByTask[event.record.taskID] else { continue }
                conversations[key]?.openTurns.removeAll { $0 == event.record.taskID }
                takers = takers.filter { $0.key != event.record.taskID && $0.value != event.record.taskID }
            }
        }
        guard entry.kind == .command, !applied.isDuplicate,
            let command = try? Command(decoding: Envelope(decoding: entry.data))
        else { return nil }
        var commands = [(command, applied.outcome)]
        if case .batch(let outcomes) = applied.outcome {
            commands = Array(zip(command.commandsBatched.commands.map(\.command), outcomes))
        }
        var mark: Marks.Mark?
        completing = []
        for (command, outcome) in commands { mark = try check(command, outcome, at: applied.index) ?? mark }
        let completed = applied.events.filter { $0.kind == .taskCompleted }.map(\.record.taskID)
        guard completed.filter({ keysByTask[$0] != nil }).sorted() == completing.sorted() else {
            throw Violation("TurnOrder", "other turns complete than were committed or taken at \(applied.index)")
        }
        return mark
    }

    private mutating func check(_ command: Command, _ outcome: Outcome, at index: LogIndex) throws(Violation)
        -> Marks.Mark?
    {
        func require(_ holds: Bool, _ text: String) throws(Violation) {
            if !holds { throw Violation("TurnOrder", "\(text) at \(index)") }
        }
        switch (command.body, outcome) {
        case (.submitTask(let task), .task) where task.hasTurn:
            let key = task.turn.name.key
            try require(keysByTask.updateValue(key, forKey: task.taskID) == nil, "a message has two turns")
            conversations[key, default: Conversation()].openTurns.append(task.taskID)
            try require(!isErasing || !task.spec.hasCustomer, "a customer sends during its erasure")
            if !task.turn.retries.isEmpty { return .turnRetried }
            guard task.turn.token != 0 else { return nil }
            try require(conversations[key]?.tokens[task.turn.token] ?? 0 > 0, "an ended or spent token sends")
            conversations[key]?.tokens[task.turn.token]? -= 1
            return .tokenUsed
        case (.childSpawned(let report), .done(1)) where report.hasTurn:
            let key = report.turn.name.key
            try require(keysByTask.updateValue(key, forKey: report.child.taskID) == nil, "a report has two turns")
            conversations[key, default: Conversation()].openTurns.append(report.child.taskID)
            return report.targetCode == .origin ? .reportAccepted : .turnSent
        case (.checkpointSaved(let checkpoint), .done(1)) where !checkpoint.takenMessages.isEmpty:
            for id in checkpoint.takenMessages {
                try require(takers.updateValue(checkpoint.holder.taskID, forKey: id) == nil, "a message is taken twice")
            }
            return .messageTaken
        case (.conversationChanged(let change), .done):
            try require(conversations[change.name.key]?.openTurns.isEmpty != false, "the state is set under a turn")
            conversations[change.name.key, default: Conversation()].state = change.change.state
            return .conversationChanged
        case (.customerErasureStarted, .done): isErasing = true
        case (.customerErasureReported, .done):
            isErasing = false
            return .customerErased
        case (.jobReported(let job), .task) where job.hasConversation:
            let key = keysByTask[job.report.taskID] ?? ""
            var conversation = conversations[key] ?? Conversation()
            try require(conversation.openTurns.first == job.report.taskID, "a turn commits twice or out of order")
            try require(
                conversation.state.map { $0 == job.conversation.items[0] } ?? true, "a turn starts from an older state")
            conversation.lastTurn = conversation.openTurns.removeFirst()
            let taken = takers.filter { $0.value == job.report.taskID }.keys
            completing.formUnion([job.report.taskID] + taken)
            conversation.openTurns.removeAll(where: taken.contains)
            for id in taken { takers[id] = nil }
            conversation.state = job.conversation.state
            conversations[key] = conversation
            return .turnCommitted
        case (.conversationDeleted(let deletion), .done):
            lastErasedTurns = conversations.removeValue(forKey: deletion.name.key)?.lastTurn.map { [$0] } ?? []
            return .conversationDeleted
        case (.conversationLossAccepted(let acceptance), .done):
            conversations[acceptance.name.key, default: Conversation()].state = nil
            return .conversationLossAccepted
        case (.conversationLoaded, .done): return .conversationLoaded
        case (.conversationTokenCreated(let token), .done(let id)):
            conversations[token.spec.name.key, default: Conversation()].tokens[id] = Self.messagesPerToken
        case (.conversationTokensEnded(let end), .done): conversations[end.name.key]?.tokens = [:]
        default: break
        }
        return nil
    }
}
