public import ClusterState
import JSON
import Postgres

/// A user whose stored data has quotas.
public struct StorageAccount: Hashable, Sendable {
    public let tenant: String
    public let user: String

    public init(tenant: String, user: String) {
        self.tenant = tenant
        self.user = user
    }
}

/// A journal entry that counts against a log quota.
public struct ChargedLine: Sendable {
    public let task: TaskKey
    public let entry: JournalEntry
    public let account: StorageAccount

    public init(_ entry: JournalEntry, of task: TaskKey, user: String) {
        self.task = task
        self.entry = entry
        account = StorageAccount(tenant: task.tenant, user: user)
    }
}

/// What one task takes of its creator's quotas.
public struct TaskStorage: Sendable {
    public let taskID: String
    public let valueBytes: Int
    public let logBytes: Int
    public let historyBytes: Int
}

extension JournalStore {
    /// The size of the stored log lines of each account.
    public func logBytes(of accounts: Set<StorageAccount>, in state: ClusterState) async throws(StorageError)
        -> [StorageAccount: Int]
    {
        guard !accounts.isEmpty else { return [:] }
        let ordered: [StorageAccount] = Array(accounts)
        let statement = PostgresStatement(
            """
            SELECT a.place, u.bytes FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS a (tenant, owner, place)
            JOIN user_log_usage u ON u.tenant = a.tenant AND u.owner = a.owner
            """, [.textArray(ordered.map(\.tenant.storable)), .textArray(ordered.map(\.user.storable))])
        let found = try await pool.rows(
            statement, of: identity(state), operation: "journal_read", timeout: Self.timeout
        )
        .decoded { row throws(PostgresError) -> (place: Int, bytes: Int) in
            (try row.decode("place"), try row.decode("bytes"))
        }
        return Dictionary(uniqueKeysWithValues: found.map { (ordered[$0.place - 1], $0.bytes) })
    }

    /// The account's tasks with the most bytes of large values and log lines, the largest first.
    public func largestTasks(of account: StorageAccount, limit: Int, in state: ClusterState) async throws(StorageError)
        -> [TaskStorage]
    {
        let histories: [String: Int] = state.foldedBytesByTask(of: account.user, tenant: account.tenant)
        let longest = histories.sorted { $0.value > $1.value }.prefix(limit)
        let members = Dictionary(uniqueKeysWithValues: longest.map { ($0.key, JSONValue.integer(Int64($0.value))) })
        let statement = PostgresStatement(
            """
            SELECT task_id, sum(value_bytes)::bigint AS value_bytes, sum(log_bytes)::bigint AS log_bytes FROM (
                SELECT task_id, 0 AS value_bytes, bytes AS log_bytes, 0::bigint AS history_bytes
                FROM task_log_usage WHERE tenant = $1 AND owner = $2
                UNION ALL
                SELECT name, bytes, 0, 0 FROM files
                WHERE (kind IN ('checkpoint', 'result') OR kind = 'attachment' AND starts_with(name, 'task_'))
                    AND tenant = $1 AND owner = $2 AND expires_at > 'epoch'
                UNION ALL
                SELECT key, 0, 0, value::bigint FROM json_each_text($4::text::json)) parts
            GROUP BY task_id ORDER BY sum(value_bytes + log_bytes + history_bytes) DESC, task_id LIMIT $3
            """,
            [
                .text(account.tenant.storable), .text(account.user.storable), .int8(Int64(limit)),
                .text(String(decoding: JSONValue(members: members).written(), as: UTF8.self)),
            ])
        return try await pool.rows(statement, of: identity(state), operation: "journal_read", timeout: Self.timeout)
            .decoded { row throws(PostgresError) in
                let id: String = try row.decode("task_id")
                return TaskStorage(
                    taskID: id, valueBytes: try row.decode("value_bytes"),
                    logBytes: try row.decode("log_bytes"), historyBytes: histories[id] ?? 0)
            }
    }

    func identity(_ state: ClusterState) throws(StorageError) -> ClusterIdentity {
        guard let cluster = ClusterIdentity(state) else { throw .unavailable(reason: "the cluster is bootstrapping") }
        return cluster
    }
}
