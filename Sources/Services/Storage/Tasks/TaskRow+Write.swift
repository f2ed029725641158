import ClusterState
import JSON
import Postgres
import Telemetry

/// The row of a task.
enum TaskRow {
    private static let rows = RowSet(columns: [
        "tenant": .text, "task_id": .text, "revision": .int8, "title": .text, "description": .text, "task_type": .text,
        "target": .text, "parameters": .text, "priority": .int8, "status": .text, "strategy": .text, "step_ids": .text,
        "step_agents": .text, "step_needs": .text, "depends_on": .text, "assigned_agents": .text, "result": .text,
        "output": .text, "summary": .text, "quality_ppm": .int8, "success_ppm": .int8, "duration": .int8, "node": .text,
        "attempt": .int8, "run_attempt": .int8, "epoch": .int8, "providers": .text, "input_tokens": .int8,
        "output_tokens": .int8, "cost": .int8, "late_cost": .int8, "reason": .text, "message": .text, "subject": .text,
        "created_at": .timestamptz, "updated_at": .timestamptz, "started_at": .timestamptz,
        "completed_at": .timestamptz,
        "created_by": .text, "words": .text, "content_bytes": .int8, "selection": .text, "spec": .bytea,
        "created_revision": .int8, "team": .text, "parent_id": .text, "children": .int8, "descendant_cost": .int8,
        "versions": .text, "assignee": .text, "tags": .text, "files": .text, "relations": .text,
    ])

    /// Writes each task unless PostgreSQL has it from the same or a later revision.
    private static let upsert = upsert(columns: "", updates: "")

    /// The same, with what the task needs to run again. Only a reassignment changes that.
    private static let upsertWithArchive = upsert(
        columns: ", spec, created_revision",
        updates: """
            ,
                spec = coalesce(EXCLUDED.spec, t.spec),
                created_revision = coalesce(t.created_revision, EXCLUDED.created_revision)
            """)

    private static func upsert(columns: String, updates: String) -> String {
        #"""
        INSERT INTO tasks AS t (
            tenant, task_id, revision, title, description, task_type, target, parameters, priority, status, strategy,
            plan, depends_on, assigned_agents, result, output, summary, quality_ppm, success_ppm,
            duration_milliseconds, execution_metadata, error_details,
            created_at, updated_at, started_at, completed_at, created_by, search, content_bytes\#(columns))
        SELECT
            tenant, task_id, revision, title, description, task_type, target, parameters::json, priority, status, strategy,
            (SELECT json_agg(json_build_object(
                    'id', s.id, 'agent', s.agent, 'needs', string_to_array(s.needs, ' ')::int[]) ORDER BY s.place)
                FROM unnest(step_ids::text[], step_agents::text[], step_needs::text[])
                    WITH ORDINALITY AS s (id, agent, needs, place)),
            depends_on::text[], assigned_agents::text[], result::json, output, summary, quality_ppm, success_ppm, duration,
            jsonb_build_object(
                'node', node, 'attempt', attempt, 'run_attempt', run_attempt, 'epoch', epoch,
                'providers', providers::text[], 'tokens', jsonb_build_object('input', input_tokens, 'output', output_tokens),
                'cost_usd', round(cost / 1000000.0, 6), 'cost_micro_usd', cost,
                'late_cost_micro_usd', late_cost, 'selection', selection)
                || CASE WHEN team = '' THEN '{}'::jsonb ELSE jsonb_build_object('team', team) END
                || CASE WHEN assignee = '' THEN '{}'::jsonb ELSE jsonb_build_object('assignee', assignee) END
                || CASE WHEN tags = '{}' THEN '{}'::jsonb ELSE jsonb_build_object('tags', tags::text[]) END
                || CASE WHEN files IS NULL THEN '{}'::jsonb ELSE jsonb_build_object('files', files::jsonb) END
                || coalesce(relations::jsonb, '{}')
                || CASE WHEN versions IS NULL THEN '{}'::jsonb ELSE jsonb_build_object('versions', versions::jsonb) END
                || CASE WHEN parent_id IS NULL AND children = 0 AND descendant_cost = 0 THEN '{}'::jsonb
                    ELSE jsonb_build_object(
                        'parent_id', parent_id, 'children', children, 'children_cost_micro_usd', descendant_cost) END,
            CASE WHEN reason IS NOT NULL THEN jsonb_build_object('reason', reason, 'message', message, 'subject', subject) END,
            created_at, updated_at, started_at, completed_at, created_by,
            array_to_tsvector(words::text[]), content_bytes\#(columns)
        FROM \#(rows.source)
        ON CONFLICT ON CONSTRAINT tasks_task_id DO UPDATE SET
            revision = EXCLUDED.revision, status = EXCLUDED.status, result = EXCLUDED.result,
            output = EXCLUDED.output, summary = EXCLUDED.summary, quality_ppm = EXCLUDED.quality_ppm,
            success_ppm = EXCLUDED.success_ppm, duration_milliseconds = EXCLUDED.duration_milliseconds,
            execution_metadata = EXCLUDED.execution_metadata, error_details = EXCLUDED.error_details,
            updated_at = EXCLUDED.updated_at, started_at = EXCLUDED.started_at,
            completed_at = EXCLUDED.completed_at, content_bytes = EXCLUDED.content_bytes\#(updates)
        WHERE t.revision < EXCLUDED.revision
        """#
    }

    /// What a task needs to run again.
    struct Archive {
        let spec: [UInt8]
        let createdRevision: Revision

        /// - Parameter whole: the task's spec with the bytes of all its payloads in it.
        init(_ view: TaskView, spec whole: TaskSpec, in state: ClusterState) {
            spec = (state.supportsChats ? whole.withoutConversationKey(tenant: view.key.tenant) : whole).archived
            createdRevision = view.createdRevision
        }
    }

    /// - Parameter tasks: each task once. A nil archive leaves what is there.
    static func statement(_ tasks: [(task: StoredTask, archive: Archive?)]) -> PostgresStatement {
        PostgresStatement(
            tasks.contains { $0.archive != nil } ? upsertWithArchive : upsert, rows.values(tasks.map(row)))
    }

    private static func row(_ task: StoredTask, _ archive: Archive?) -> [PostgresValue] {
        let run = task.execution
        return [
            .text(task.key.tenant.storable), .text(task.key.id), .int8(task.revision.stored),
            .text(task.title.storable),
            .text(task.description.storable), .text(task.taskType.storable), .text(task.target),
            .json(task.parameters), .int8(Int64(task.priority)), .text(task.status.name), .text(task.strategy),
            .arrayLiteral(task.plan.map { $0.id }), .arrayLiteral(task.plan.map { $0.agent }),
            .arrayLiteral(task.plan.map { $0.needs.map { "\($0)" }.joined(separator: " ") }),
            .arrayLiteral(task.dependsOn), .arrayLiteral(task.assignedAgents),
            .json(task.result), output(of: task.result), .text(task.summary), .int8(task.qualityPpm),
            .int8(task.successPpm),
            .int8(task.durationMilliseconds),
            .text(run.node), .int8(run.attempt), .int8(run.runAttempt), .int8(run.epoch),
            .arrayLiteral(run.providers), .int8(run.inputTokens), .int8(run.outputTokens),
            .int8(run.costMicroUSD), .int8(run.lateCostMicroUSD),
            .text(task.failure?.reason), .text(task.failure?.message), .text(task.failure?.subject),
            .timestamptz(task.createdAt), .timestamptz(task.updatedAt), .timestamptz(task.startedAt),
            .timestamptz(task.completedAt), .text(task.createdBy.storable),
            .arrayLiteral(SearchText.words(of: [task.title, task.description] + task.tags)),
            .int8(Int64(task.contentBytes)),
            .json(run.selection), archive.map { .bytea($0.spec) } ?? .null, .int8(archive?.createdRevision.rawValue),
            .text(task.team.storable),
            .text(run.parentID), .int8(run.children), .int8(run.descendantCostMicroUSD),
            .json(PinnedVersion.json(of: run.versions)), .text(task.assignee.storable), .arrayLiteral(task.tags),
            .json(task.files.isEmpty ? nil : task.files.json.written()), .json(relations(of: run)),
        ]
    }

    /// Further members of `execution_metadata`; nil for none.
    private static func relations(of run: StoredTask.Execution) -> [UInt8]? {
        guard run.customer != nil || run.takenBy != nil || run.outlivesParent else { return nil }
        return JSONWriter.document { json in
            json.object { json in
                if let customer = run.customer {
                    json.field("customer", customer.label)
                    json.field("customer_user", customer.user.storable)
                    json.field("customer_team", customer.team.storable)
                }
                if let taker = run.takenBy { json.field("taken_by", taker) }
                if run.outlivesParent { json.field("outlives_parent", true) }
            }
        }
    }

    /// The report, as the API takes it from the result. Null if `text` cannot hold it.
    private static func output(of result: [UInt8]?) -> PostgresValue {
        let text = result.flatMap { RawJSON.member("output", of: $0) }.flatMap {
            JSONValue.read(Array($0))?.stringValue
        }
        return text.flatMap { $0.containsZeroByte ? nil : .text($0) } ?? .null
    }
}

/// The row of one attempt at one step.
enum ExecutionRow {
    private static let rows = RowSet(columns: [
        "tenant": .text, "task_id": .text, "step": .int8, "attempt": .int8, "revision": .int8, "step_id": .text,
        "agent": .text, "status": .text, "epoch": .int8, "node": .text, "result": .text, "summary": .text,
        "provider": .text, "model": .text, "input_tokens": .int8, "output_tokens": .int8, "cost": .int8,
        "started_at": .timestamptz, "completed_at": .timestamptz, "duration": .int8, "quality_ppm": .int8,
        "reason": .text, "message": .text, "subject": .text, "worker_version": .text, "agent_model": .text,
        "prompt_digest": .text, "has_failed": .int8,
    ])

    /// Writes an execution unless PostgreSQL has it from the same or a later revision. One that has not changed since an
    /// earlier revision of its task is left alone: rewriting it would write its result again each time.
    private static let upsert = upsert(adding: [])
    /// For a database that has migration 20.
    private static let upsertWithVariants = upsert(adding: variantColumns)
    private static let variantColumns = ["worker_version", "agent_model", "prompt_digest", "has_failed"]

    private static func upsert(adding columns: [String]) -> String {
        let names = columns.map { ", \($0)" }.joined()
        let values = columns.map { $0 == "has_failed" ? ", has_failed = 1" : ", \($0)" }.joined()
        let updates = columns.map { ", \($0) = EXCLUDED.\($0)" }.joined()
        return #"""
            INSERT INTO task_executions AS e (
                tenant, task_id, step, attempt, revision, step_id, agent, status, epoch, node, result, summary, provider,
                model, input_tokens, output_tokens, cost_micro_usd, started_at, completed_at, duration_milliseconds,
                quality_ppm, error_details\#(names))
            SELECT
                tenant, task_id, step, attempt, revision, step_id, agent, status, epoch, node, result::json, summary, provider,
                model, input_tokens, output_tokens, cost, started_at, completed_at, duration, quality_ppm,
                CASE WHEN reason IS NOT NULL THEN jsonb_build_object('reason', reason, 'message', message, 'subject', subject) END
                \#(values)
            FROM \#(rows.source)
            ON CONFLICT (tenant, task_id, step, attempt) DO UPDATE SET
                revision = EXCLUDED.revision, status = EXCLUDED.status, epoch = EXCLUDED.epoch, node = EXCLUDED.node,
                result = EXCLUDED.result, summary = EXCLUDED.summary, provider = EXCLUDED.provider,
                model = EXCLUDED.model, input_tokens = EXCLUDED.input_tokens, output_tokens = EXCLUDED.output_tokens,
                cost_micro_usd = EXCLUDED.cost_micro_usd, started_at = EXCLUDED.started_at,
                completed_at = EXCLUDED.completed_at, duration_milliseconds = EXCLUDED.duration_milliseconds,
                quality_ppm = EXCLUDED.quality_ppm, error_details = EXCLUDED.error_details\#(updates)
            WHERE e.revision < EXCLUDED.revision
                AND (e.status, e.epoch, e.completed_at) IS DISTINCT FROM
                    (EXCLUDED.status, EXCLUDED.epoch, EXCLUDED.completed_at)
            """#
    }

    static func statement(_ rows: [[PostgresValue]], hasVariants: Bool) -> PostgresStatement {
        PostgresStatement(hasVariants ? upsertWithVariants : upsert, Self.rows.values(rows))
    }

    static func row(_ execution: StoredExecution, _ variant: StepVariant, of key: TaskKey, _ revision: Int64)
        -> [PostgresValue]
    {
        [
            .text(key.tenant.storable), .text(key.id), .int8(execution.step), .int8(execution.attempt),
            .int8(revision), .text(execution.stepID.storable), .text(execution.agent.storable),
            .text(execution.status.name), .int8(execution.epoch), .text(execution.node), .json(execution.result),
            .text(execution.summary), .text(execution.provider), .text(execution.model),
            .int8(execution.inputTokens), .int8(execution.outputTokens), .int8(execution.costMicroUSD),
            .timestamptz(execution.startedAt), .timestamptz(execution.completedAt),
            .int8(execution.durationMilliseconds), .int8(execution.qualityPpm),
            .text(execution.failure?.reason), .text(execution.failure?.message), .text(execution.failure?.subject),
            .text(variant.version), .text(variant.model.storable), .text(variant.promptDigest),
            .int8(Int64(variant.hasFailed_p ? 1 : 0)),
        ]
    }
}

extension PostgresValue {
    fileprivate static func text(_ text: String?) -> PostgresValue {
        text.map { .text($0.storable) } ?? .null
    }

    /// As text, which the statement casts. Null also for bytes that are not UTF-8, which no JSON is.
    fileprivate static func json(_ bytes: [UInt8]?) -> PostgresValue {
        bytes.flatMap { String(validating: $0, as: UTF8.self) }.map { .text($0.storable) } ?? .null
    }

    fileprivate static func int8(_ number: (some BinaryInteger)?) -> PostgresValue {
        number.map { .int8(Int64(clamping: $0)) } ?? .null
    }

    static func timestamptz(_ time: WallTime?) -> PostgresValue {
        time.map { .timestamptz(PostgresTimestamp(microsecondsSinceUnixEpoch: $0.microsecondsSince1970)) } ?? .null
    }
}

extension String {
    /// Text as PostgreSQL can hold it: a zero byte, which it cannot, becomes the replacement character. The state takes
    /// such text, so it must not be able to hold up the projection.
    public var storable: String {
        guard containsZeroByte else { return self }
        var scalars = UnicodeScalarView()
        for scalar in unicodeScalars { scalars.append(scalar.value == 0 ? "\u{FFFD}" : scalar) }
        return String(scalars)
    }
}
