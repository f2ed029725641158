import ClusterState
import Storage

/// Decides which log lines are stored. The lines that a task loses in a row become one gap, whose count grows.
struct LogQuota: Sendable {
    struct Batch {
        /// The entries that count against no quota, including the gaps.
        var entries: [(task: TaskKey, entry: JournalEntry)] = []
        var lines: [ChargedLine] = []
        var droppedLines: Int = 0
    }

    private struct Gap {
        let position: JournalEntry.Position
        var count: Int = 0
    }

    /// Beyond this, all tasks start new gaps.
    private static let openGaps: Int = 10_000

    private let limitBytes: Int
    private var gaps: [TaskKey: Gap] = [:]

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    static func accounts(of items: [JournalBuffer.Item]) -> Set<StorageAccount> {
        Set(items.filter { $0.logLines > 0 }.map { StorageAccount(tenant: $0.task.tenant, user: $0.owner) })
    }

    /// - Parameter used: the bytes that each account has stored. The line that reaches the limit is still stored.
    mutating func divide(_ items: [JournalBuffer.Item], used: [StorageAccount: Int]) -> Batch {
        if gaps.count > Self.openGaps { gaps = [:] }
        var used: [StorageAccount: Int] = used
        var batch = Batch()
        var grown: [TaskKey: Gap] = [:]
        for item in items {
            guard item.logLines > 0 else {
                batch.entries.append((item.task, item.entry))
                continue
            }
            let line = ChargedLine(item.entry, of: item.task, user: item.owner)
            if used[line.account, default: 0] < limitBytes {
                used[line.account, default: 0] += item.entry.bytes
                batch.lines.append(line)
                gaps[item.task] = nil
                continue
            }
            let first: JournalEntry.Position = item.entry.position
            var gap: Gap =
                gaps[item.task] ?? Gap(position: JournalEntry.Position(first.startedAt, id: "\(first.id).quota"))
            gap.count += min(item.logLines, Int.max - gap.count)
            gaps[item.task] = gap
            grown[item.task] = gap
            if item.entry.kind == .log { batch.droppedLines += 1 }
        }
        let reason: String =
            "the user's log lines have reached the quota of \(limitBytes >> 20) MiB (quotas.log_megabytes)"
        for (task, gap) in grown {
            batch.entries.append((task, JournalEntry.gap(at: gap.position, count: gap.count, reason: reason)))
        }
        return batch
    }
}
