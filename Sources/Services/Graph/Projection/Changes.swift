/// One batch, read from one snapshot of PostgreSQL.
struct Changes {
    var position: Position
    var batch: Int64
    /// Removed from the graph first. One that exists again is also in `tasks`.
    var deleted: [Name] = []
    var tasks: [ChangedTask] = []
    var lastDeletion: Int64?
    var lastRow: (revision: Int64, row: Int64)?
    /// The snapshot has no further changes.
    var isLast = false
}

struct ChangedTask {
    let row: Int64
    let revision: Int64
    let tenant: String
    let task: TaskSummary
    var runs: [(revision: Int64, run: Run)] = []

    var key: Name { Name(tenant: tenant, task.id) }
}
