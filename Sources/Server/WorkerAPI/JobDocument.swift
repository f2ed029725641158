import APICore
import APISupport
import Access
import AgentRuntime
import ClusterState
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry
import Workers

/// All that a worker needs to run a step, or to continue it.
struct JobDocument {
    private static let featureVersions = [
        (name: "divergence", since: ClusterState.workerVersionsSince),
        (name: "tool_spans", since: ClusterState.workerVersionsSince),
        (name: "flush", since: ClusterState.workerVersionsSince),
        (name: "once", since: ClusterState.onceCheckpointsSince),
        (name: "tool_call_ids", since: ClusterState.onceCheckpointsSince),
        (name: "verdicts", since: ClusterState.verdictsSince),
        (name: "files", since: ClusterState.filesSince),
        (name: "directories", since: ClusterState.directoriesSince),
        (name: "chats", since: ClusterState.chatsSince),
    ]

    private let job: JobView
    /// Nil in an export.
    private let lease: LeaseToken?
    private var instructions: Instructions?
    private var features: [String]
    private var agent: AgentSpec?
    private var backtest: (id: String, modelCheckpoints: [String], recordedVersion: String)?
    var turn: (key: String, number: UInt32, isPublic: Bool)?
    private let deadline: WallTime?
    private let budgetLeft: UInt64?
    /// The task's parameters, with the step's own on top.
    private var parameters: [(name: String, json: ArraySlice<UInt8>)] = []
    /// The results of the tasks and steps that it needs.
    private var inputs: [(name: String, json: [UInt8], task: TaskKey)] = []
    private var checkpoints: [(view: CheckpointView, json: [UInt8])] = []
    private let hasCheckpoints: Bool
    /// The parameters and inputs are left out, and the worker fetches them with another call.
    var isDeferred = false
    var opening: TurnOpening?

    init(_ job: JobView, lease: LeaseToken?, in state: ClusterState) {
        let (key, record) = (job.task.key, job.task.record)
        (self.job, self.lease) = (job, lease)
        agent = state.agent(tenant: key.tenant, id: job.plan.agent)?.record.spec
        turn = state.turn(of: key).map {
            (key: $0.conversation.name.key, number: $0.turn.number, isPublic: $0.turn.isPublic)
        }
        deadline = state.deadlineWall(of: record).map { WallTime(unsigned: $0) }
        instructions = state.instructions(ofStep: job.record.step, of: job.task)
        features = Self.features(in: state)
        budgetLeft = state.remainingBudget(of: key)?.left
        let hasNotes =
            record.stream.parts > 0 && !state.streamNotes(ofStep: job.record.step, of: key, in: 0..<1).isEmpty
        hasCheckpoints = hasNotes || (record.checkpoints > 0 && state.hasCheckpoints(key, step: job.record.step))
    }

    private static func features(in state: ClusterState) -> [String] {
        featureVersions.filter { $0.since <= state.machineVersion }.map(\.name)
    }

    /// Turns the job of a record into the run of a backtest.
    mutating func describe(_ backtest: BacktestRecord, _ record: RecordedStep, in live: ClusterState) {
        self.backtest = (id: backtest.name, modelCheckpoints: record.modelCheckpoints, recordedVersion: record.version)
        agent = live.agent(tenant: backtest.tenant, id: backtest.spec.agent)?.record.spec
        features = Self.features(in: live)
        instructions = record.instructions(forRun: job.record, of: backtest)
    }

    /// Whether loading it may need the disk, PostgreSQL or the file store.
    var mayBeLarge: Bool {
        hasCheckpoints || !job.plan.needs.isEmpty || !job.task.spec.dependsOn.isEmpty || job.backtestPlace != nil
    }

    /// - Parameter room: the bytes that the parameters and inputs may take before they are deferred. Nil: no limit.
    mutating func load(in state: ClusterState, _ tasks: TaskReader, _ values: ValueStore, within room: Int?)
        async throws(Problem)
    {
        try await loadInputs(in: state, tasks)
        let files = inputs.map { AgentResult.DataFile(inResult: $0.json) }
        let bytes = parameters.map(\.json.count) + inputs.map(\.json.count) + files.map { $0?.bytes ?? 0 }
        if let room, bytes.reduce(0, +) > max(0, room) { return deferInputs() }
        for (place, file) in files.enumerated() {
            guard let file, let null = RawJSON.member("data", of: inputs[place].json) else { continue }
            let owner = inputs[place].task
            let value = try await Problem.offLoop { try await values.result(file, of: owner) }
            inputs[place].json.replaceSubrange(null.indices, with: value)
        }
        // A claim must not wait while files are copied.
        if room != nil, !filesOfDependencies.isEmpty { return deferInputs() }
        guard hasCheckpoints, lease != nil, !job.record.lease.isProtocolTwo else { return }
        for view in state.checkpoints(of: job.task.key, step: job.record.step)
        where view.isApproval ? !view.record.approvedBy.isEmpty : view.record.details.contentCode == .value {
            guard !view.record.isModelResponse else { continue }
            checkpoints.append((view, try await state.bytes(of: view.record.value)))
        }
    }

    private mutating func deferInputs() {
        parameters = []
        inputs = []
        isDeferred = true
    }

    /// The references in the results of other tasks.
    var filesOfDependencies: [(task: TaskKey, files: [FileReference])] {
        inputs.filter { $0.task != job.task.key }
            .map { (task: $0.task, files: FileReference.all(in: $0.json)) }
            .filter { !$0.files.isEmpty }
    }

    private mutating func loadInputs(in state: ClusterState, _ tasks: TaskReader) async throws(Problem) {
        let (key, spec) = (job.task.key, job.task.spec)
        for payload in [spec.parameters, job.plan.parameters] where !payload.isEmpty {
            let text = try await state.bytes(of: payload)
            guard case .object(let members)? = try? JSONReader.read(text, limits: StoredTask.ownLimits).value else {
                continue
            }
            let names = Set(members.map(\.name))
            parameters =
                parameters.filter { !names.contains($0.name) } + members.map { ($0.name, text[$0.value.range]) }
        }
        for dependency in spec.dependsOn.compactMap({ TaskKey(tenant: key.tenant, id: $0) }) {
            let task = try await tasks.dependency(dependency, in: backtest == nil ? state : tasks.cluster.state)
            if let result = task.result { inputs.append((dependency.id, result, dependency)) }
            for step in task.currentExecutions where task.currentExecutions.count > 1 && step.status == .completed {
                if let result = step.result { inputs.append(("\(dependency.id)/\(step.stepID)", result, dependency)) }
            }
        }
        let needed = spec.ancestors(of: job.record.step)
        for step in needed.isEmpty ? [] : state.steps(of: key)
        where needed.contains(step.ordinal) && step.status == .completed {
            guard let result = step.record?.result, !result.isEmpty, !spec.dependsOn.contains(step.plan.id) else {
                continue
            }
            inputs.append((step.plan.id, try await state.bytes(of: result), key))
        }
    }

    func encoded() -> [UInt8] {
        let (spec, plan) = (job.task.spec, job.plan)
        return JSONWriter.document { json in
            json.object { json in
                if let lease { json.field("lease", lease.text) }
                json.field("lease_seconds", job.record.lease.timeoutMilliseconds / 1_000)
                json.field("task_id", job.task.key.id)
                json.field("step", plan.id)
                json.field("agent", plan.agent)
                json.field("queue", plan.queue)
                json.field("version", version: job.record.version)
                json.field("dry_replay", job.isDryReplay)
                json.field("features", strings: features)
                json.field("attempt", job.record.claims)
                json.field("idempotency_key", "\(job.task.idempotencyKey).\(job.record.step)")
                json.field("title", spec.title)
                json.field("description", spec.description_p)
                json.field("task_type", spec.taskType)
                json.field("target", spec.target.isEmpty ? nil : spec.target)
                json.field("created_by", spec.createdBy)
                json.field("customer", spec.hasCustomer ? spec.customer.label : nil)
                json.field("prompt", instructions?.prompt ?? "")
                json.field("model", instructions?.model.isEmpty == false ? instructions?.model : ModelChoice.automatic)
                json.field("overrides", strings: instructions?.overrides ?? [])
                json.field("deadline", deadline?.rfc3339)
                json.field("budget_left_usd", decimal: budgetLeft, digits: 6)
                json.field("traceparent", backtest == nil ? job.trace?.traceparent : nil)
                json.field("files", raw: spec.files.json.written())
                json.field("parameters", members: parameters)
                json.field("inputs", members: inputs.map { ($0.name, $0.json) })
                json.field(
                    "checkpoints", members: checkpoints.filter { !$0.view.isApproval }.map { ($0.view.name, $0.json) })
                json.decisions("approvals", checkpoints.filter(\.view.isApproval), withSequence: false)
                json.field("has_checkpoints", hasCheckpoints)
                if let turn {
                    json.name("conversation")
                    json.object { json in
                        json.field("key", turn.key)
                        json.field("turn", turn.number)
                        if turn.isPublic { json.field("public", true) }
                        if let opening {
                            json.field("start", raw: opening.start)
                            json.name("history_tail")
                            json.array(of: opening.historyTail) { $0.raw($1) }
                        }
                    }
                }
                if let backtest {
                    json.name("backtest")
                    json.object { json in
                        json.field("backtest_id", backtest.id)
                        json.field("model_checkpoints", strings: backtest.modelCheckpoints)
                        json.field("recorded_version", version: backtest.recordedVersion)
                    }
                }
                json.field("recorded", job.isRecorded)
                json.field("deferred", isDeferred)
                json.field("parent_id", spec.lineage.ancestors.first)
                json.field("replay_model_calls", agent?.replayModelCalls == true)
                json.field("cancel_grace_seconds", agent?.cancelGraceSeconds ?? 0)
                json.field("cancelling", job.task.status == .cancelling)
            }
        }
    }
}

extension JSONWriter {
    mutating func decisions(
        _ field: StaticString, _ requests: [(view: CheckpointView, json: [UInt8])], withSequence: Bool
    ) {
        name(field)
        object { json in
            for (view, details) in requests {
                json.name(view.name)
                json.object { json in
                    json.field("subject", view.record.subject)
                    json.field("details", raw: details)
                    if view.record.rejectedBy.isEmpty {
                        json.field("approved_by", view.record.approvedBy)
                    } else {
                        json.field("rejected_by", view.record.rejectedBy)
                        json.field("timed_out", view.record.isExpired)
                    }
                    json.field("reason", view.record.reason)
                    if withSequence { json.field("sequence", view.record.sequence) }
                }
            }
        }
    }

    fileprivate mutating func field(_ name: StaticString, members: [(name: String, json: some Collection<UInt8>)]) {
        self.name(name)
        object { json in
            for member in members {
                json.name(member.name)
                json.raw(member.json)
            }
        }
    }
}
