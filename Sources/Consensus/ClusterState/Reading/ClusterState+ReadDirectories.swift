import SwiftProtobuf

extension DirectorySnapshot {
    public static let maximumPacks = 32
    public static let maximumChangedPaths = 50
    public static let changedPathBytes = 2_048

    public var isValid: Bool {
        packs.count <= Self.maximumPacks && packs.allSatisfy { (1...FileReference.textBytes).contains($0.utf8.count) }
            && changed.count <= Self.maximumChangedPaths
            && changed.reduce(0) { $0 + $1.utf8.count } <= Self.changedPathBytes
    }
}

/// These read the checkpoints, so a folded task needs its history first.
extension ClusterState {
    /// The checkpoints of a step that have a snapshot, in the order of storing. A hidden one, with the directory that a
    /// turn began with, comes first.
    public func snapshots(of key: TaskKey, step: UInt32) -> [CheckpointView] {
        func rank(_ row: CheckpointView) -> UInt64 { row.record.isModelResponse ? 0 : row.record.sequence }
        return checkpoints(of: key, step: step).filter(\.record.details.hasDirectory).sorted { rank($0) < rank($1) }
    }

    /// The packs that a resume or a backtest of the task can need.
    public func packs(of task: TaskView) -> Set<String> {
        let rows = task.spec.steps.indices.flatMap { snapshots(of: task.key, step: UInt32($0)) }
        return Set(rows.flatMap(\.record.details.directory.packs))
    }
}
