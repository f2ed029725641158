package import APICore
package import ClusterState
import Orchestration
import RaftServer
import Storage
import SwiftProtobuf

/// Brings into the state what a command needs of a conversation.
extension ConversationReader {
    /// What a turn may take of the command that loads it.
    private static let loadedTurnBytes = 960 << 10

    /// Prepares the resume of a task, if it is a turn.
    package func loadTurn(of task: TaskKey, in state: ClusterState) async throws(Problem) {
        guard state.conversationArchive.epoch != 0,
            let name = try await turn(of: task, in: state)?.conversation.record.name
        else { return }
        let loaded = try await load(name, tenant: task.tenant)
        guard !loaded.state.isTurn(task), var turn = try await turn(of: task, in: loaded.state)?.turn else { return }
        while turn.archivedBytes.count > Self.loadedTurnBytes, turn.checkpoints.popLast() != nil {
            turn.omittedCheckpoints += 1
        }
        var command = ConversationRequested()
        command.name = name
        command.turn = turn
        command.observedRevision = loaded.record.revision
        try await request(command, tenant: task.tenant)
    }

    /// Refuses the resume of a loaded turn while an earlier turn runs, or has failed before it could start. The resume
    /// would make the failed turn unresumable.
    package func requireEarlierTurnsRan(before task: TaskKey) async throws(Problem) {
        let state = cluster.state
        guard let (record, turn) = state.turn(of: task), turn.number > record.lastStartedTurn, !state.isLost(record)
        else { return }
        if let running = state.turn(record.runningTurn, of: record) {
            throw Problem(.taskBusy, "the earlier turn \(running.taskID) of its conversation has not finished")
        }
        let found = FoundConversation(record, in: state)
        let first = UInt64(record.lastStartedTurn) + 1
        var end = UInt64(turn.number)
        // The nearest earlier turn decides, unless it was cancelled.
        while let earlier = try await turns(of: found, from: first, before: end, limit: 1).first {
            guard earlier.status != .failed else {
                throw Problem(
                    .taskBusy,
                    "the earlier turn \(earlier.taskID) of its conversation has not run; resume that first, or skip it "
                        + "by resuming this task by its ID")
            }
            end = UInt64(earlier.number)
        }
    }

    /// The command that accepts what is left of a conversation.
    package func acceptance(of name: ConversationName, tenant: String) async throws(Problem) -> ConversationLossAccepted
    {
        let found = try await load(name, tenant: tenant)
        let record = found.record
        var command = ConversationLossAccepted()
        command.name = name
        command.incarnation = record.incarnation
        guard record.firstResidentTurn > 1 || record.firstResidentItem > record.historyStart else { return command }
        let gaps = try await query(in: found.state) { try await $0.gaps(of: record, in: found.state) }
        command.gaps = gaps ?? record.allReleasedRows
        return command
    }

    /// The tasks of the newest turns that have left the state.
    package func evictedTurnTasks(
        of name: ConversationName, tenant: String, in state: ClusterState
    ) async throws(Problem) -> [String] {
        let end: UInt64 =
            state.conversation(named: name, tenant: tenant).flatMap { $0.hasLoad ? nil : $0.firstResidentTurn } ?? .max
        guard end > 1 else { return [] }
        let digest = ConversationDigest(name, tenant: tenant)
        return try await query(in: state) { try await $0.turnTasks(of: digest, before: end, in: state) } ?? []
    }

    /// Brings a conversation into the state, where it stays for a moment.
    package func load(_ name: ConversationName, tenant: String) async throws(Problem) -> FoundConversation {
        try await request(.with { $0.name = name }, tenant: tenant)
        let state = try await wait(from: cluster.state) { state in
            state.conversation(named: name, tenant: tenant).map(state.awaitsLoad) != true
        }
        guard let record = state.conversation(named: name, tenant: tenant) else {
            throw Problem(Rejection.conversation(.unknown))
        }
        return FoundConversation(record, in: state)
    }

    private func request(_ command: ConversationRequested, tenant: String) async throws(Problem) {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await cluster.propose(.conversationRequested(command), tenant: tenant, act: nil)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw rejection == .stale ? Self.notLoaded : refusal(rejection) }
    }
}

extension ConversationRecord {
    /// What is missing in a cluster that was restored without its database.
    fileprivate var allReleasedRows: ConversationGaps {
        var gaps = ConversationGaps()
        gaps.turnsEnd = firstResidentTurn
        guard historyStart < firstResidentItem else { return gaps }
        var gap = HistoryGap()
        gap.start = historyStart
        gap.end = firstResidentItem
        gaps.items = [gap]
        return gaps
    }
}
