import ClusterState
import Postgres

/// What one transaction writes: as many items as the limits allow, in their order. A value; nothing here talks to
/// PostgreSQL.
struct BatchPlan {
    private struct Entry {
        let item: OutboxItem
        var task: StoredTask
        /// Nil until the task has ended, and while the cluster may go back to a version that keeps none.
        let archive: TaskRow.Archive?
        /// One for each execution; empty if none can have one.
        let variants: [StepVariant]
        var isReduced = false

        var executionRows: [[PostgresValue]] {
            task.executions.enumerated().map { place, execution in
                let variant = variants.isEmpty ? StepVariant() : variants[place]
                return ExecutionRow.row(execution, variant, of: task.key, task.revision.stored)
            }
        }
    }

    private var entries: [Entry] = []
    /// The watermark once this is written: the last item's revision, or just before it if the entry that changed its task has
    /// changed others too, which come in the next batch. Zero without any item.
    private(set) var through: Revision
    private var deletions: [(item: OutboxItem, actor: String)] = []
    private var erasures: [(task: TaskKey, actor: String)] = []
    /// How many of the given items this covers.
    private(set) var itemCount = 0
    /// Bytes of the tasks' JSON and specs.
    private(set) var bytes = 0
    /// Each task and execution has a statement of its own, so that an error names its task. A single task always has,
    /// because it may need several round trips.
    private var isSeparate = false
    private let hasVariants: Bool

    var journal = JournalBatch()

    init(
        _ items: [OutboxItem], of state: ClusterState, limits: StorageLimits, journal policy: JournalPolicy = JournalPolicy()
    ) throws(PayloadError) {
        precondition(
            zip(items, items.dropFirst()).allSatisfy { $0.revision <= $1.revision },
            "the watermark claims everything before the last item, so items come in the outbox's order")
        through = items.first?.revision.predecessor ?? .zero
        hasVariants = state.supportsTrends
        let keepsArchives = state.machineVersion >= ClusterState.evidenceSince
        var statements = 0
        for item in items {
            // A task that has gone meanwhile was persisted before: there is nothing to write.
            if let view = state.task(item.key) {
                let task = try StoredTask(view, in: state)
                let archive =
                    keepsArchives && view.status.isTerminal
                    ? TaskRow.Archive(view, spec: try state.inlined(view.spec), in: state) : nil
                let finished = try JournalBatch.FinishedTask(view, in: state, policy: policy)
                let size = task.contentBytes + (archive?.spec.count ?? 0) + (finished?.bytes ?? 0)
                let count = 1 + task.executions.count
                let isWithin =
                    entries.count < limits.batchTasks && bytes + size <= limits.batchBytes
                    && statements + count <= limits.batchStatements
                guard entries.isEmpty || isWithin else { return }
                bytes += size
                statements += count
                if let finished { journal.add(finished) }
                let isPlain =
                    view.record.bindings.isEmpty && task.execution.attempt <= 1 && view.status != .failed
                let variants = isPlain ? [] : state.executions(of: item.key).compactMap(\.record?.variant)
                entries.append(Entry(item: item, task: task, archive: archive, variants: variants))
            } else if let deletion = state.deletion(item.key) {
                deletions.append((item, deletion.deletedBy))
                if deletion.isErasure { erasures.append((item.key, deletion.deletedBy)) }
            }
            itemCount += 1
            through = state.isLastOfRevision(item) ? item.revision : item.revision.predecessor
        }
    }

    /// False if the statements were separate already.
    mutating func separate() -> Bool {
        defer { isSeparate = true }
        return !isSeparate && entries.count > 1
    }

    var written: [OutboxItem] {
        entries.map(\.item) + deletions.map(\.item)
    }

    var reduced: [TaskKey] {
        entries.filter(\.isReduced).map(\.task.key)
    }

    /// The task that a statement is about, counted over all parts.
    func task(ofStatement index: Int) -> TaskKey? {
        var end = 0
        for entry in entries {
            end += 1 + entry.task.executions.count
            if (0..<end).contains(index) { return entry.task.key }
        }
        return nil
    }

    /// Leaves the JSON of a task out. False if that was done before.
    mutating func reduce(_ key: TaskKey) -> Bool {
        guard let place = entries.firstIndex(where: { $0.task.key == key && !$0.isReduced }) else { return false }
        entries[place].isReduced = true
        entries[place].task.parameters = nil
        entries[place].task.result = nil
        for execution in entries[place].task.executions.indices {
            entries[place].task.executions[execution].result = nil
        }
        return true
    }

    /// The statements, each part small enough for one round trip. Always at least one part.
    func parts(_ limits: StorageLimits) -> [[PostgresStatement]] {
        var deleting = deletions.isEmpty ? [] : [DeletionSQL.delete(deletions)]
        if !erasures.isEmpty { deleting.append(DeletionSQL.eraseChildren(of: erasures)) }
        if !isSeparate, entries.count > 1 {
            let executions = entries.flatMap(\.executionRows)
            let steps = executions.isEmpty ? [] : [ExecutionRow.statement(executions, hasVariants: hasVariants)]
            let tasks = TaskRow.statement(entries.map { ($0.task, $0.archive) })
            let rest = journal.statements.map(\.statement) + deleting
            return [[tasks] + steps + rest]
        }
        var parts: [[PostgresStatement]] = [[]]
        var partBytes = 0
        func add(_ statement: PostgresStatement, bytes: Int) {
            let count = parts[parts.count - 1].count
            let isFull = count >= limits.batchStatements || partBytes + bytes > limits.pipelineBytes
            if isFull && count > 0 {
                parts.append([])
                partBytes = 0
            }
            parts[parts.count - 1].append(statement)
            partBytes += bytes
        }
        for entry in entries {
            let own =
                (entry.task.parameters?.count ?? 0) + (entry.task.result?.count ?? 0)
                + (entry.archive?.spec.count ?? 0)
            add(TaskRow.statement([(entry.task, entry.archive)]), bytes: own)
            for (execution, row) in zip(entry.task.executions, entry.executionRows) {
                add(ExecutionRow.statement([row], hasVariants: hasVariants), bytes: execution.result?.count ?? 0)
            }
        }
        for (statement, bytes) in journal.statements { add(statement, bytes: bytes) }
        for statement in deleting { add(statement, bytes: 0) }
        return parts
    }
}

extension Revision {
    /// The one before. There is always one: no entry has index 0.
    fileprivate var predecessor: Revision { Revision(rawValue: rawValue - 1) }
}
