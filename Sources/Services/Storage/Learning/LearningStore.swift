public import ClusterState
import FoundationEssentials
public import Postgres
import SwiftProtobuf

/// Examples, feedback and model checkpoints in PostgreSQL. Every write can be repeated.
public struct LearningStore: Sendable {
    /// Older rows of `ml_training_data` are deleted at each checkpoint.
    public static let examplesKept: Int = 100_000
    private static let checkpointsKept: Int = 20
    private static let batchExamples: Int = 2_000
    private static let timeout = Duration.seconds(30)

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    // MARK: Writing

    /// Writes one batch of what the state has and PostgreSQL lacks. The newest rows are the cursor, so what PostgreSQL loses
    /// in a failover is written again.
    /// - Parameter confirmed: nothing newer is written.
    /// - Returns: whether PostgreSQL has caught up with the state.
    public func write(_ state: ClusterState, through confirmed: Revision) async throws(StorageError) -> Bool {
        guard let cluster = ClusterIdentity(state) else { return true }
        let cursor = try await rows(
            PostgresStatement(
                """
                SELECT coalesce(e.revision, 0) AS revision, coalesce(e.number, 0) AS number,
                    (SELECT coalesce(max(revision), 0) FROM ml_models) AS checkpoint, EXISTS (SELECT FROM projection) AS is_claimed
                FROM (SELECT) one LEFT JOIN (SELECT * FROM ml_training_data ORDER BY revision DESC, number DESC LIMIT 1) e ON true
                """), of: cluster
        ).decoded {
            row throws(PostgresError) -> (revision: UInt64, number: UInt64, checkpoint: UInt64, isClaimed: Bool) in
            (
                try row.unsigned("revision"), try row.unsigned("number"), try row.unsigned("checkpoint"),
                try row.decode("is_claimed")
            )
        }[0]
        guard cursor.isClaimed else { return false }
        // After a restore from backup, the cursor's number belongs to another example or to none.
        let isOurs =
            cursor.number > 0
            && state.examples(after: cursor.number - 1, limit: 1).first?.record.revision == cursor.revision
        let pending = state.examples(after: isOurs ? cursor.number : 0).filter {
            (isOurs || $0.record.revision > cursor.revision) && !state.isDeleted($0.record)
        }
        let batch = Array(pending.prefix { $0.record.revision <= confirmed.rawValue }.prefix(Self.batchExamples))
        var statements = batch.isEmpty ? [] : [ExampleColumns.insertion(of: batch) { cluster.ownsDatabase(&$0) }]
        for example in batch where example.record.kindCode == .feedback {
            guard let key = TaskKey(tenant: example.record.tenant, id: example.record.taskID) else { continue }
            for feedback in state.scores(on: key) where feedback.example == example.number {
                statements.append(Self.upsert(feedback, on: key, cluster))
            }
        }
        let tasks = batch.compactMap { TaskKey(tenant: $0.record.tenant, id: $0.record.taskID) }
        statements = DeletionSQL.guarding(statements, about: tasks, in: state)
        let checkpoint = state.modelCheckpoint ?? ModelCheckpoint()
        if checkpoint.revision > cursor.checkpoint, checkpoint.revision <= confirmed.rawValue {
            statements += Self.insertion(of: checkpoint, cluster)
        }
        do throws(PostgresError) {
            if !statements.isEmpty {
                _ = try await pool.pipeline(statements, operation: "learning_write", timeout: Self.timeout)
            }
        } catch {
            throw StorageError(error)
        }
        return batch.count == pending.count && checkpoint.revision <= confirmed.rawValue
    }

    /// Writes a committed score at once, so that it does not depend on its example staying in the state.
    public func store(_ score: FeedbackRecord, on key: TaskKey, in state: ClusterState) async throws(StorageError) {
        guard let cluster = ClusterIdentity(state) else { return }
        let statements = DeletionSQL.guarding([Self.upsert(score, on: key, cluster)], about: [key], in: state)
        do throws(PostgresError) {
            _ = try await pool.pipeline(statements, operation: "learning_write", timeout: Self.timeout)
        } catch {
            throw StorageError(error)
        }
    }

    private static func upsert(_ feedback: FeedbackRecord, on key: TaskKey, _ cluster: ClusterIdentity)
        -> PostgresStatement
    {
        var sql = BoundSQL()
        let isNamed = !feedback.name.isEmpty
        let table = isNamed ? "task_scores" : "task_feedback"
        let keyColumns = isNamed ? "tenant, task_id, name" : "tenant, task_id"
        let keys = [key.tenant, key.id] + (isNamed ? [feedback.name] : [])
        let texts = (keys + [feedback.comment, feedback.givenBy]).map { sql.bind(.text($0.storable)) }
        let numbers = [feedback.runAttempt, feedback.scorePpm].map { sql.bind(.int8(Int64($0))) + "::bigint" }
        let time = ExampleColumns.time(sql.bind(.int8(Int64(clamping: feedback.givenWall))) + "::bigint")
        let condition = cluster.ownsDatabase(&sql)
        return PostgresStatement(
            """
            INSERT INTO \(table) AS f (\(keyColumns), comment, given_by, run_attempt, score_ppm, given_at)
            SELECT \((texts + numbers).joined(separator: ", ")), \(time) WHERE \(condition)
            ON CONFLICT (\(keyColumns)) DO UPDATE SET comment = excluded.comment, given_by = excluded.given_by,
                run_attempt = excluded.run_attempt, score_ppm = excluded.score_ppm, given_at = excluded.given_at
            WHERE f.given_at <= excluded.given_at
            """, sql.values)
    }

    private static func insertion(of checkpoint: ModelCheckpoint, _ cluster: ClusterIdentity) -> [PostgresStatement] {
        var sql = BoundSQL()
        let numbers = [checkpoint.revision, UInt64(checkpoint.generation), checkpoint.through, checkpoint.storedWall]
            .map { sql.bind(.int8(Int64(clamping: $0))) + "::bigint" }
        let (models, condition) = (sql.bind(.bytea(Array(checkpoint.models))), cluster.ownsDatabase(&sql))
        let insertion = PostgresStatement(
            """
            INSERT INTO ml_models (revision, generation, through_example, created_at, models)
            SELECT \(numbers.dropLast().joined(separator: ", ")), \(ExampleColumns.time(numbers[3])), \(models)
            WHERE \(condition) ON CONFLICT DO NOTHING
            """, sql.values)
        return [insertion]
            + [("ml_models", checkpointsKept), ("ml_training_data", examplesKept)].map { table, kept in
                PostgresStatement(
                    "DELETE FROM \(table) WHERE revision < (SELECT revision FROM \(table) ORDER BY revision DESC OFFSET \(kept - 1) LIMIT 1)"
                )
            }
    }

    // MARK: Reading

    public func feedback(on key: TaskKey, of cluster: ClusterIdentity) async throws(StorageError) -> FeedbackRecord? {
        try await scores(on: [key], includesNamed: false, of: cluster)[key.id]?.first
    }

    /// By task ID.
    /// - Parameter keys: of one tenant.
    public func scores(on keys: [TaskKey], includesNamed: Bool, of cluster: ClusterIdentity) async throws(StorageError)
        -> [String: [FeedbackRecord]]
    {
        guard let tenant = keys.first?.tenant else { return [:] }
        let source =
            "SELECT *, ''::text AS name FROM task_feedback" + (includesNamed ? " UNION ALL TABLE task_scores" : "")
        let statement = PostgresStatement(
            "SELECT * FROM (\(source)) s WHERE tenant = $1 AND task_id = ANY ($2)",
            [.text(tenant.storable), .textArray(keys.map(\.id))])
        let scores = try await pool.rows(
            statement, of: cluster, operation: "feedback_read", timeout: StorageLimits().readDeadline
        )
        .decoded { row throws(PostgresError) -> (String, [FeedbackRecord]) in
            var feedback = FeedbackRecord()
            feedback.name = try row.decode("name")
            (feedback.scorePpm, feedback.runAttempt) = (try row.unsigned("score_ppm"), try row.unsigned("run_attempt"))
            (feedback.comment, feedback.givenBy) = (try row.decode("comment"), try row.decode("given_by"))
            feedback.givenWall = UInt64(
                clamping: try row.decode("given_at", as: PostgresTimestamp.self).microsecondsSinceUnixEpoch)
            return (try row.decode("task_id"), [feedback])
        }
        return Dictionary(scores, uniquingKeysWith: +)
    }

    /// The newest examples before this one, oldest first.
    public func examples(
        before first: NumberedExample?, limit: Int, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [ExampleRecord] {
        let statement = PostgresStatement(
            "SELECT * FROM ml_training_data WHERE (revision, number) < ($1, $2) ORDER BY revision DESC, number DESC LIMIT $3",
            [first?.record.revision ?? .max, first?.number ?? 0, UInt64(limit)].map { .int8(Int64(clamping: $0)) })
        return try await rows(statement, of: cluster).decoded(ExampleColumns.example).reversed()
    }

    /// The newest steps in the task history that finished before this wall time, oldest first.
    public func steps(
        finishedBefore wall: UInt64, limit: Int, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [EarlierStep] {
        let statement = PostgresStatement(
            """
            SELECT e.status AS kind, e.revision, e.tenant, e.task_id, t.task_type, e.agent, t.created_by,
                coalesce(nullif(e.provider, 'builtin'), '') AS provider, e.quality_ppm AS score_ppm, NULL::integer AS previous_ppm,
                coalesce(octet_length(t.parameters::text), 0) AS input_bytes, 0 AS load_permille, 0 AS open_breakers_permille,
                e.step, json_array_length(t.plan) AS plan_steps, octet_length(t.description) AS description_bytes,
                t.priority::integer, e.input_tokens + e.output_tokens AS tokens, e.cost_micro_usd,
                greatest(0, extract(epoch FROM e.completed_at - e.started_at) * 1000000)::bigint AS duration_microseconds,
                t.created_at AS arrived_at, e.completed_at AS recorded_at, coalesce(t.target, '') AS target
            FROM (
                SELECT * FROM task_executions
                WHERE status IN ('completed', 'failed') AND error_details ->> 'reason' IS DISTINCT FROM 'rejected'
                    AND completed_at < \(ExampleColumns.time("$1::bigint"))
                ORDER BY completed_at DESC LIMIT $2
            ) e JOIN tasks t USING (tenant, task_id) ORDER BY e.completed_at
            """, [.int8(Int64(clamping: wall)), .int8(Int64(limit))])
        return try await rows(statement, of: cluster).decoded { row throws(PostgresError) in
            EarlierStep(example: try ExampleColumns.example(row), target: try row.decode("target"))
        }
    }

    private func rows(_ statement: PostgresStatement, of cluster: ClusterIdentity) async throws(StorageError)
        -> PostgresRows
    {
        try await pool.rows(statement, of: cluster, operation: "learning_read", timeout: Self.timeout)
    }
}

extension ClusterState {
    /// The task's scores that are in the state, with and without a name.
    public func scores(on key: TaskKey) -> [FeedbackRecord] {
        namedScores(on: key) + [feedback(on: key)].compactMap(\.self)
    }
}
