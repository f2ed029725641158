public import ClusterState
public import Postgres

/// Reads tasks from PostgreSQL. Each call is one snapshot of the database, on any thread or task; nothing blocks.
public struct TaskQueries: Sendable {
    let pool: PostgresPool
    let limits: StorageLimits

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits()) {
        self.pool = pool
        self.limits = limits
    }

    /// One task with everything; nil if PostgreSQL has none of that key.
    ///
    /// - Throws: `unavailable`, `foreignDatabase`, `newerGeneration`, `notMigrated`, `failed`.
    public func task(_ key: TaskKey, of cluster: ClusterIdentity) async throws(StorageError) -> StoredTask? {
        try await Snapshot.read(pool, of: cluster, timeout: limits.readDeadline) {
            (connection) async throws(StorageError) -> StoredTask? in
            try await read([key.id], tenant: key.tenant, detail: .full, connection)[key.id]
        }
    }

    /// What commands about tasks that have left the state must say of them.
    ///
    /// - Parameters:
    ///   - ids: of tasks of the tenant; those that PostgreSQL does not have are missing in the answer.
    ///   - id: the one to come with all that it needs to run again.
    /// - Throws: what `task` throws.
    public func evidence(
        on ids: [String], tenant: String, archiveOf id: String?, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [StoredEvidence] {
        try await Snapshot.read(pool, of: cluster, timeout: limits.readDeadline) {
            (connection) async throws(StorageError) -> [StoredEvidence] in
            let statements = [
                PostgresStatement(ProjectionRow.watermark), EvidenceSQL.rows(of: ids, tenant: tenant, archiveOf: id),
            ]
            let results = try await connection.rows(statements, "tasks_evidence")
            return try Self.decode { () throws(PostgresError) in
                guard !results[0].isEmpty else { return [] }
                let through = try ProjectionRow.revision(results[0])
                return try results[1].map { (row) throws(PostgresError) -> StoredEvidence in
                    try StoredEvidence(row, readThrough: through)
                }
            }
        }
    }

    /// A page of tasks: PostgreSQL's, merged with those that `live` holds and PostgreSQL does not have yet.
    ///
    /// `live` is taken before the call, so that a task which moves into PostgreSQL meanwhile is in one of the two. One in
    /// both is taken from the greater revision.
    ///
    /// - Throws: `invalidQuery`, `tooFarBehind`, `behind`, and what `task` throws.
    public func list(_ query: TaskListQuery, over live: ClusterState) async throws(StorageError) -> TaskList {
        try query.check(limits)
        guard let cluster = ClusterIdentity(live) else { return TaskList(tasks: [], total: 0, next: nil) }
        let overlay = try LiveOverlay(query.filter, order: query.order, of: live, limits: limits)
        return try await Snapshot.read(
            pool, of: cluster, through: live.projectedThrough, scans: true, timeout: limits.readDeadline
        ) {
            (connection) async throws(StorageError) -> TaskList in
            var overlay = overlay
            try await leaveNewer(&overlay, tenant: query.filter.tenant, connection)
            var completed = query
            let mayMatch = try await complete(&completed.filter, connection)
            let counts =
                mayMatch
                ? try await counts(completed.filter, allStatuses: query.countsStatuses, without: overlay.ids, connection) : [:]
            var count = query.filter.status.map { counts[$0.name] ?? 0 } ?? counts.values.reduce(0, +)
            if mayMatch, !query.filter.idsWithStatus.isEmpty {
                let statement = ListSQL.count(completed.filter, without: overlay.ids)
                count = try await connection.counts(statement, "tasks_count").values.reduce(0, +)
            }
            let rows = count == 0 ? [] : try await places(completed, overlay, matching: count, connection)
            let page = ListPage(query, rows: rows, live: overlay.matches, limits: limits)
            var stored = try await read(
                page.rowIDs, tenant: query.filter.tenant, detail: query.detail, connection)
            var tasks: [StoredTask] = []
            for entry in page.entries {
                switch entry {
                case .row(let row):
                    if let task = stored.removeValue(forKey: row.place.taskID) { tasks.append(task) }
                case .live(let match): tasks.append(try await document(match.view, in: live).with(query.detail))
                }
            }
            var list = TaskList(tasks: tasks, total: count + UInt64(overlay.matches.count), next: page.next)
            guard query.countsStatuses else { return list }
            var filter = query.filter
            (filter.status, list.statusCounts) = (nil, counts)
            for id in overlay.ids {
                guard let view = TaskKey(tenant: filter.tenant, id: id).flatMap(live.task), filter.matches(view) else {
                    continue
                }
                list.statusCounts[view.status.name, default: 0] += 1
            }
            return list
        }
    }

    /// Looks up the stored words that the filter's search stands for. False if one of its words begins none.
    private func complete(_ filter: inout TaskFilter, _ connection: Snapshot) async throws(StorageError) -> Bool {
        guard connection.hasRollups, let words = filter.text?.words, !words.isEmpty else { return true }
        let statements = words.map { CountSQL.words(beginningWith: $0, tenant: filter.tenant) }
        for rows in try await connection.rows(statements, "tasks_words") {
            let found = try rows.decoded { (row) throws(PostgresError) -> String in try row.decode("word") }
            if found.isEmpty { return false }
            filter.text?.completions.append(found.count <= CountSQL.completions ? found : nil)
        }
        return true
    }

    /// The rows that match the filter, by status, without those that the live state knows better.
    /// - Parameter allStatuses: if false, only the count of the filter's status is needed, or without one the sum.
    private func counts(
        _ filter: TaskFilter, allStatuses: Bool, without covered: [String], _ connection: Snapshot
    ) async throws(StorageError) -> [String: UInt64] {
        var wide = filter
        wide.status = nil
        // No rollup leaves out children. They have an index, so they are counted and subtracted.
        if filter.isChild == false { wide.isChild = nil }
        guard connection.hasRollups, filter.failure.isEmpty, let rolledUp = CountSQL.byStatus(wide) else {
            wide.isChild = filter.isChild
            let statement = allStatuses ? ListSQL.statusCounts(wide, without: covered) : ListSQL.count(filter, without: covered)
            return try await connection.counts(statement, "tasks_count")
        }
        var counts = try await connection.counts(rolledUp, "tasks_count")
        var excluded = covered.isEmpty ? [] : [ListSQL.statusCounts(wide, among: covered)]
        if filter.isChild == false {
            wide.isChild = true
            excluded.append(ListSQL.statusCounts(wide, without: covered))
        }
        for statement in excluded {
            for (status, count) in try await connection.counts(statement, "tasks_count") {
                counts[status] = counts[status].flatMap { $0 > count ? $0 - count : nil }
            }
        }
        return counts
    }

    private func document(_ view: TaskView, in live: ClusterState) async throws(StorageError) -> StoredTask {
        let read = await live.reading { live in
            Result { () throws(PayloadError) in try StoredTask(view, in: live) }
        }
        do throws(PayloadError) {
            return try read.get()
        } catch {
            throw StorageError(error)
        }
    }

    func leaveNewer(
        _ overlay: inout LiveOverlay, tenant: String, _ connection: Snapshot
    ) async throws(StorageError) {
        if overlay.isEmpty { return }
        let rows = try await connection.rows([ListSQL.superseding(tenant: tenant, overlay)], "tasks_newer")
        let ids = try Self.decode { () throws(PostgresError) in
            try rows[0].map { (row) throws(PostgresError) -> String in try row.decode("task_id") }
        }
        overlay.remove(ids)
    }

    /// - Parameter count: how many rows match.
    private func places(
        _ query: TaskListQuery, _ overlay: LiveOverlay, matching count: UInt64, _ connection: Snapshot
    ) async throws(StorageError) -> [ListPage.Row] {
        let window = ListPage.window(query, live: overlay.matches.count)
        let statement = ListSQL.places(query, without: overlay.ids, window: window, areMany: count > limits.sortedTasks)
        return try await connection.rows([statement], "tasks_list")[0].decoded { (row) throws(PostgresError) in
            let place = TaskListCursor(time: try row.time("sorted_at"), taskID: try row.decode("task_id"))
            return ListPage.Row(place: place, bytes: try row.decode("content_bytes"))
        }
    }

    /// Tasks with their executions, by id.
    private func read(
        _ ids: [String], tenant: String, detail: TaskListQuery.Detail, _ connection: Snapshot
    ) async throws(StorageError) -> [String: StoredTask] {
        if ids.isEmpty { return [:] }
        let results = try await connection.rows(
            [
                ListSQL.tasks(tenant: tenant, ids: ids, detail: detail),
                ListSQL.executions(tenant: tenant, ids: ids, detail: detail),
            ], "tasks_read")
        return try Self.decode { () throws(PostgresError) in
            var tasks: [String: StoredTask] = [:]
            for row in results[0] {
                let task = try StoredTask(row)
                tasks[task.key.id] = task
            }
            for row in results[1] {
                let execution = try StoredExecution(row)
                tasks[try row.decode("task_id", as: String.self)]?.executions.append(execution)
            }
            return tasks
        }
    }

    private static func decode<Value>(_ body: () throws(PostgresError) -> Value) throws(StorageError) -> Value {
        do throws(PostgresError) {
            return try body()
        } catch {
            throw StorageError(error)
        }
    }
}

extension StoredTask {
    public func with(_ detail: TaskListQuery.Detail) -> StoredTask {
        switch detail {
        case .full: return self
        case .summary:
            var task = self
            task.parameters = nil
            task.result = nil
            for place in task.executions.indices { task.executions[place].result = nil }
            return task
        }
    }
}
