import APICore
import APISupport
import ClusterState
import FoundationEssentials
import Orchestration
import SwiftProtobuf
import Workers

/// A backtest of a turn reads the conversation as it was then (`design/backtests.md`).
extension WorkRoutes {
    /// How many later replacements of the history a read follows.
    private static let replacementsFollowed = 100

    /// What the turn has read, before its commit changes that.
    func newRecording(of leased: LeasedTurn, _ change: ConversationChange) async throws -> TurnRecording {
        let conversation = leased.conversation
        var recording = TurnRecording()
        recording.start = Data(try await start(of: leased).body)
        recording.isPublic = leased.turn.isPublic
        recording.historyStart = conversation.historyStart
        recording.historyEnd = conversation.historyEnd
        recording.historyLength = conversation.historyLength
        recording.lastReplacingTask = conversation.lastReplacingTask
        if change.hasState { recording.newState = Data(try change.state.decoded()) }
        recording.newItems = try change.items.map { Data(try $0.decoded()) }
        var bytes = 0
        while change.replacesHistory, recording.replacedItems.count < conversation.historyLength {
            let next = recording.replacedItems.count
            let items = try await HistoryPage.read(leased.found, start: next, limit: nil, with: conversations).items
            bytes += items.reduce(0) { $0 + $1.count }
            guard bytes <= Limits.version1.valueBytes else { throw Problem(.tooLarge) }
            recording.replacedItems += items.map { Data($0) }
        }
        return recording
    }

    func recording(of record: RecordedStep) async throws(Problem) -> TurnRecording {
        guard let recording = try await Problem.reporting({ try await record.turn(reading: values) }) else {
            throw Problem(.valueLost, "the conversation of the task \(record.task.key.id) was not recorded")
        }
        return recording
    }

    /// The items are still in the conversation, or in the record of the turn that has replaced them.
    func history(before record: RecordedStep, start: Int, limit: Int?) async throws(Problem) -> HistoryPage {
        try await history(before: recording(of: record), of: record.task.key, start: start, limit: limit)
    }

    /// Calls `body` with each item from `start` on.
    func forEachItem(
        before turn: TurnRecording, of key: TaskKey, from start: Int = 0, _ body: ([UInt8]) async throws -> Void
    ) async throws {
        var next = start
        while next < turn.historyLength {
            let items = try await history(before: turn, of: key, start: next, limit: nil).items
            guard !items.isEmpty else { throw Problem(.valueLost, "the history that this turn has read is lost") }
            for item in items { try await body(item) }
            next += items.count
        }
    }

    func history(before turn: TurnRecording, of key: TaskKey, start: Int, limit: Int?) async throws(Problem)
        -> HistoryPage
    {
        let length = Int(clamping: turn.historyLength)
        func page(from holder: TurnRecording) -> HistoryPage {
            HistoryPage(of: holder.replacedItems.prefix(length).map { [UInt8]($0) }, start: start, limit: limit)
        }
        if turn.replacedItems.count == length { return page(from: turn) }
        let gone = Problem(.valueLost, "the history that this turn has read was replaced or lost since")
        guard let found = try await conversations.turn(of: key, in: cluster.state)?.conversation else { throw gone }
        if found.record.historyStart == turn.historyStart {
            var earlier = found.record
            earlier.gaps.items.removeAll { $0.start >= turn.historyEnd }
            guard earlier.historyEnd >= turn.historyEnd, earlier.gaps.items.allSatisfy({ $0.end <= turn.historyEnd })
            else { throw gone }
            earlier.historyEnd = turn.historyEnd
            guard earlier.historyLength == turn.historyLength else { throw gone }
            return try await HistoryPage.read(
                FoundConversation(earlier, in: found.state), start: start, limit: limit, with: conversations)
        }
        var replacing = found.record.lastReplacingTask
        for _ in 0..<Self.replacementsFollowed {
            guard let task = TaskKey(tenant: key.tenant, id: replacing) else { break }
            let later = try await recording(of: Problem.reporting { try await records.record(ofStep: 0, of: task) })
            if later.historyStart == turn.historyStart, later.replacedItems.count >= length { return page(from: later) }
            replacing = later.lastReplacingTask
        }
        throw gone
    }
}
