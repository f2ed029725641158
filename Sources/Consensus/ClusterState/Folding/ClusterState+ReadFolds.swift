import SwiftProtobuf

/// Reads folded rows. A reader needs this only for a task that it does not hold through a lease or an assignment.
extension ClusterState {
    public var foldedTaskCount: Int { indexes.folds.foldedTasks }
    /// The folded tasks that could run.
    public var unfoldingTaskCount: Int { indexes.folds.wokenCount }

    public func isFolded(_ key: TaskKey) -> Bool { tables.folds.rows.contains(key) }

    /// A copy whose tables have all rows of the task. No entry may be applied to it. Blocks on the disk.
    public func withHistory(of key: TaskKey) throws(PayloadError) -> ClusterState {
        guard let fold = tables.folds[key], var record = tables.tasks[key] else { return self }
        var copy = self
        for page in fold.pages {
            guard copy.unfold(Array(try content(of: page.part)), key, &record) else { throw .damaged }
            copy.entry = EntryScratch()
        }
        var changes = ChangeLog()
        copy.tables.tasks.put(record, at: key, &changes)
        return copy
    }

    /// `withHistory` for a caller that must not block.
    public func loadHistory(of key: TaskKey) async throws(PayloadError) -> ClusterState {
        guard isFolded(key) else { return self }
        return try await onPayloadThread(forObserver: true) { state throws(PayloadError) in
            try state.withHistory(of: key)
        }
    }

    /// The turn with its checkpoints. Blocks on the disk.
    func withCheckpoints(_ turn: TurnRecord) throws(PayloadError) -> TurnRecord {
        guard turn.hasFolded else { return turn }
        guard let copy: TurnRecord = CanonicalDecoder.read(try content(of: turn.folded.part)) else { throw .damaged }
        var turn = turn
        turn.checkpoints = copy.checkpoints
        turn.clearFolded()
        return turn
    }

    /// `withCheckpoints` for a caller that must not block.
    public func loadCheckpoints(of turn: TurnRecord) async throws(PayloadError) -> TurnRecord {
        guard turn.hasFolded else { return turn }
        return try await onPayloadThread { state throws(PayloadError) in try state.withCheckpoints(turn) }
    }
}
