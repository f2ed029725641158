import FoundationEssentials
import SwiftProtobuf
import Testing
import TestSupport

@testable import ClusterState

extension Cluster {
    /// The state with only the payloads that it names, as a node has them after a snapshot.
    var readable: ClusterState {
        let source = MemoryPayloads()
        for (digest, _) in state.payloads { source.bytes[digest] = payloads?.bytes[digest] }
        var copy = state
        copy.payloadSource = source
        return copy
    }

    /// Folds as the leader does, without the delay.
    mutating func foldAll() throws {
        while case let keys = state.tasksToFold(since: state.now), !keys.isEmpty {
            try propose(.historiesFolded(readable.foldCommand(for: keys)))
            Invariants.check(state, "after a fold")
        }
    }

    mutating func unfoldAll() throws {
        while !state.tasksToUnfold.isEmpty { try unfold(state.tasksToUnfold) }
    }

    mutating func unfold(_ keys: [TaskKey]) throws {
        try propose(.historiesUnfolded(readable.unfoldCommand(for: keys)))
        Invariants.check(state, "after an unfold")
    }

    /// All rows of a task with their values, and the lines of its stream as one chunk.
    func wholeHistory(of key: TaskKey) throws -> ResumePart {
        let state = try readable.withHistory(of: key)
        var whole = ResumePart()
        for (place, held) in state.checkpointRows(of: key, step: nil) {
            var row = ResumeCheckpoint()
            row.step = place.step
            row.name = place.name
            row.record = held.record
            row.record.value = try state.inlined(held.record.value)
            whole.checkpoints.append(row)
        }
        whole.streamRows = try state.streamResumeRows(of: key).flatMap(\.streamRows).filter(\.record.hasPart)
        var stream = ResumeStreamRow()
        for chunk in try readable.streamChunks(of: key, from: 0, bytes: .max) {
            stream.record.chunk.lines.append(chunk.lines)
            stream.record.chunk.count += chunk.count
            stream.record.chunk.endOffset = chunk.endOffset
        }
        whole.streamRows.append(stream)
        return whole
    }

    /// Folds or unfolds tasks whatever their state is, sometimes with wrong bytes. No reader may see a difference.
    mutating func foldAtRandom(using random: inout SeededGenerator) throws {
        let live = state.tables.tasks.rows.filter { !$0.value.record.status.isTerminal || $0.value.record.isFolded }
        let keys = live.map(\.key).filter { _ in random.chance(50) }
        var command = Command.OneOf_Body.historiesFolded(try readable.foldCommand(for: keys))
        if random.chance(30) {
            var unfolding = try readable.unfoldCommand(for: keys)
            if random.chance(20), !unfolding.pages.isEmpty { unfolding.pages[0].data.append(0) }
            command = .historiesUnfolded(unfolding)
        }
        // Every entry also continues deferred work, so the comparison is with an empty command.
        var untouched = self
        try untouched.propose(.historiesFolded(HistoriesFolded()))
        try propose(command)
        for key in keys { #expect(try wholeHistory(of: key) == untouched.wholeHistory(of: key)) }
        if random.chance(70) { try unfoldAll() }
    }
}
