import FoundationEssentials
import SwiftProtobuf

/// Chooses the tasks to fold and to unfold, and builds the commands. Apply does not depend on these choices.
extension ClusterState {
    /// Idle histories are folded at once while they take more than this part of the admission limit.
    private static let idleShare: UInt64 = 16
    /// The part of the admission limit that each backlog may have unfolded ahead of its workers.
    private static let prefetchShare: UInt64 = 256

    public var hasFoldableHistories: Bool { !indexes.folds.idle.isEmpty || !indexes.folds.grown.isEmpty }

    /// Whether some histories should be folded without delay.
    public var isFoldingUrgent: Bool {
        isHalfFull && hasFoldableHistories || indexes.folds.idleBytes > settings.admissionLimitBytes / Self.idleShare
    }

    /// Changes whenever `tasksToUnfold` may have got a task.
    public var unfoldChangeCount: UInt64 { indexes.folds.unfoldChanges }

    private var isHalfFull: Bool { admittedBytes >= settings.admissionLimitBytes / 2 }

    /// The oldest tasks that have had something to fold since `cutoff`, or that memory is short for. They have one tenant.
    public func tasksToFold(since cutoff: ClusterTime) -> [TaskKey] {
        guard foldsHistories else { return [] }
        let idle = indexes.folds.idle.prefix(FoldLimits.itemsPerCommand).filter { $0.time <= cutoff || isFoldingUrgent }
        let grown = indexes.folds.grown.prefix(FoldLimits.itemsPerCommand).filter { $0.time <= cutoff || isHalfFull }
        return Self.batch(of: (idle + grown).sorted().map(\.subject))
    }

    /// The folded tasks that run next. The rest of a long backlog stays on disk. They have one tenant.
    public var tasksToUnfold: [TaskKey] {
        let limit = isAdmissionTight ? 0 : settings.admissionLimitBytes / Self.prefetchShare
        var found: [(bytesAhead: UInt64, due: Due<TaskKey>)] = []
        for (backlog, tasks) in indexes.folds.woken {
            var bytes = UInt64(indexes.folds.prefetchedBytes[backlog] ?? 0)
            for due in tasks.prefix(FoldLimits.itemsPerCommand) {
                guard bytes <= limit else { break }
                found.append((bytes, due))
                for page in tables.folds[due.subject]?.pages ?? [] { bytes += page.part.length }
            }
        }
        let woken = found.sorted { $0 < $1 }.map(\.due.subject)
        return Self.batch(of: Array(indexes.folds.requested.prefix(FoldLimits.itemsPerCommand)) + woken)
    }

    private static func batch(of keys: [TaskKey]) -> [TaskKey] {
        var seen: Set<TaskKey> = []
        let distinct = keys.filter { $0.tenant == keys[0].tenant && seen.insert($0).inserted }
        return Array(distinct.prefix(FoldLimits.itemsPerCommand))
    }

    /// Folds as many of the tasks as one command can. Blocks on the disk.
    public func foldCommand(for keys: [TaskKey]) throws(PayloadError) -> HistoriesFolded {
        var command = HistoriesFolded()
        var room = UInt64(FoldLimits.commandBytes)
        var work: UInt64 = 0
        for key in keys.prefix(FoldLimits.itemsPerCommand) where work < FoldLimits.workBytesPerCommand {
            work += tables.tasks[key]?.historyBytes ?? 0
            var small = historyParts(of: key).distinctPayloads.filter { $0.length < FoldLimits.smallPayloadBytes }
            if small.count <= FoldLimits.smallPayloadsPerTask { small = [] }
            var item = TaskFold()
            item.taskID = key.id
            item.isPartial = small.reduce(0) { $0 + $1.length } > room
            if item.isPartial, !command.tasks.isEmpty { break }
            for part in small where part.length <= room {
                room -= part.length
                item.payloads.append(Data(try content(of: part)))
            }
            command.tasks.append(item)
        }
        return command
    }

    /// Brings as many of the tasks' pages as one command can. Blocks on the disk.
    public func unfoldCommand(for keys: [TaskKey]) throws(PayloadError) -> HistoriesUnfolded {
        var command = HistoriesUnfolded()
        var room = UInt64(FoldLimits.commandBytes)
        for key in keys {
            for page in tables.folds[key]?.pages ?? [] {
                guard page.part.length <= room, command.pages.count < FoldLimits.itemsPerCommand else { return command }
                room -= page.part.length
                var item = UnfoldedPage()
                item.taskID = key.id
                item.data = Data(try content(of: page.part))
                command.pages.append(item)
            }
        }
        return command
    }
}
