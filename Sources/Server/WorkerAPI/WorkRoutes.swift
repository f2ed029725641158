package import APICore
package import APISupport
import Access
import ClusterState
import FoundationEssentials
import HTTPTypes
import JSON
package import Orchestration
import RaftServer
package import Storage
import SwiftProtobuf
import Telemetry
package import Workers

/// The calls of a worker. Leases are in the replicated state, so any node serves any call.
package struct WorkRoutes: RouteGroup, RequestHandler {
    private static let prefix: String = "/api/v1/work/"
    static let leaseBytes: ClosedRange<Int> = 1...256
    static let leasesPerHeartbeat: Int = 1_024
    /// The largest value, with the other fields of its call.
    private static let valueBodyBytes = Int(Limits.version1.valueBytes) + (2 << 20)
    private static let smallBodyBytes = 256 << 10

    package let context: APIContext
    let workers: WorkerService
    let tasks: TaskReader
    let files: FileStore
    let values: ValueStore
    let journal: JournalRecorder
    let reports: CounterFamily
    let checkpoints: Counter
    let children: ChildSubmission
    let spawned: Counter
    let takenMessages: Counter
    let handedSteps: Counter
    let divergences: DivergenceCounter
    let records: RecordReader
    let backtestRuns: CounterFamily

    package init(
        _ context: APIContext, workers: WorkerService, tasks: TaskReader, files: FileStore, journal: JournalRecorder,
        children: ChildSubmission
    ) {
        self.context = context
        self.workers = workers
        self.tasks = tasks
        self.files = files
        self.journal = journal
        self.children = children
        spawned = context.registry.counter(
            "amas_worker_children_total", help: "Child tasks that workers started through this node.")
        takenMessages = context.registry.counter(
            "amas_conversation_messages_taken_total", help: "Steering messages that turns took through this node.")
        handedSteps = context.registry.counter(
            "amas_worker_hand_offs_total", help: "Steps that claims on this node got without a log entry of their own.")
        divergences = DivergenceCounter(context.registry)
        records = RecordReader(cluster: context.cluster, journal: journal)
        backtestRuns = context.registry.counters(
            "amas_backtest_runs_total", help: "Runs of backtests that workers reported through this node, by outcome.",
            labels: [.known("outcome", Schemas.backtestOutcomes)])
        values = ValueStore(files: files, vault: journal.policy.vault)
        reports = context.registry.counters(
            "amas_worker_reports_total", help: "Leases that workers ended through this node, by outcome.",
            labels: ["queue", .known("outcome", LeasedStep.Ending.allCases.map(\.rawValue))])
        checkpoints = context.registry.counter(
            "amas_worker_checkpoints_total", help: "Checkpoints that workers stored through this node.")
    }

    /// Removes from a result what the privacy policy does not let the cluster store.
    var redact: @Sendable (String) -> String { journal.policy.redact }

    package var schemas: [NamedSchema] { Schemas.work + Schemas.waits + Schemas.turns }

    package var routes: [Route] {
        let stale = Route.Response(409, "The lease has ended: stop working on the step.", schema: "Problem")
        let lost = Route.Response(410, "The file store has lost a value: fail the step.", schema: "Problem")
        func route(
            _ name: String, _ operation: String, _ summary: String, headers: [String] = [], body: String,
            isLarge: Bool = false, _ responses: [Route.Response], _ handler: @escaping Route.Handler
        ) -> Route {
            // These calls are as frequent as steps.
            let traits = RouteTraits(
                bodyBytes: isLarge ? max(Self.valueBodyBytes, limits.bodyBytes) : nil, rateLimit: .exempt,
                log: .failures,
                endsWithClient: true)
            return Route(
                method: .post, path: Self.prefix + name, access: .needs(.workQueues), traits: traits,
                operation: operation,
                summary: summary, headers: headers, body: .json(schema: body, isOptional: false), responses: responses
            ) { call throws(Problem) in
                guard call.body.count > Self.smallBodyBytes else { return try await handler(call) }
                return try await Problem.offLoop { try await handler(call) }
            }
        }
        return [
            route(
                "claim", "claim_work", "Lease the next steps of some queues.", headers: ["Prefer"], body: "WorkClaim",
                [.init(200, "The leased steps.", schema: "Jobs"), .init(204, "No step is waiting.")], claim),
            route(
                "heartbeat", "renew_work", "Renew leases and report progress.", body: "WorkHeartbeat",
                [
                    .init(
                        200, "All leases are renewed, and the tasks of these were cancelled.",
                        schema: "CancellingLeases"),
                    .init(204, "All leases are renewed."),
                    .init(409, "The leases in `errors` have ended; the others are renewed.", schema: "Problem"),
                ], heartbeat),
            route(
                "checkpoint", "checkpoint_work", "Store a value under a name. The first value of a name is kept.",
                body: "WorkCheckpoint", isLarge: true,
                [.init(200, "The value that the name has, or with protocol 2 `stored`.", schema: "Checkpoint"), stale],
                checkpoint),
            route(
                "complete", "complete_work",
                "End a lease with a result, an error, an approval request, waits or a release. Safe to repeat.",
                body: "WorkCompletion", isLarge: true, [.init(204, "Committed."), stale], complete),
            route(
                "batch", "batch_work", "Store the checkpoints and completions of several leases in one request.",
                body: "WorkBatch", [.init(200, "The response to each call, in order.", schema: "BatchedResponses")],
                batch),
            route(
                "wait", "wait_work", "Wait for a message, children or a time, and store the outcome as a checkpoint.",
                headers: ["Prefer"], body: "WorkWait",
                [.init(200, "Whether the wait has ended, and how.", schema: "WaitStatus"), stale], wait),
            route(
                "join", "join_children", "Wait for children, and store their results as a checkpoint.",
                headers: ["Prefer"], body: "WorkJoin",
                [.init(200, "The results, once all have finished.", schema: "JoinStatus"), stale, lost], join),
            route(
                "spawn", "spawn_child", "Start a child task, and store its ID as a checkpoint.", body: "WorkSpawn",
                [.init(200, "The value has the child's task_id.", schema: "Checkpoint"), stale], spawn),
            route(
                "send", "send_to_conversation",
                "Send a message to the task's own or another conversation, and store the turn's ID as a checkpoint.",
                body: "WorkSend", [.init(200, "The value has the turn's task_id.", schema: "Checkpoint"), stale],
                sendToConversation),
            route(
                "children", "read_children", "Get the status and the results of some children.", body: "WorkChildren",
                [.init(200, "The first of the children, in order.", schema: "ChildOutcomes"), stale, lost], readChildren
            ),
            route(
                "job", "read_job", "Get a leased step with its parameters and inputs.", body: "WorkLease",
                [.init(200, "The step.", schema: "Job"), stale, lost], readJob),
            route(
                "checkpoints", "list_checkpoints", "List the checkpoints and approvals of a leased step.",
                body: "WorkCursor", [.init(200, "A page of checkpoints.", schema: "CheckpointPage"), stale],
                listCheckpoints),
            route(
                "value", "read_value", "Get the value of one checkpoint.", body: "WorkName",
                [.init(200, "The value.", schema: "AnyValue"), Self.missing, stale, lost], readValue),
            route(
                "conversation", "read_turn", "Get the message and the conversation's state for a leased turn.",
                body: "WorkLease", [.init(200, "The turn.", schema: "LeasedTurn"), stale], readConversation),
            route(
                "new_messages", "take_messages", "Take the messages that steer a turn, and store them as a checkpoint.",
                body: "WorkNewMessages",
                [.init(200, "The value lists the messages.", schema: "Checkpoint"), stale, lost],
                takeMessages),
            route(
                "conversation_state", "read_conversation_state",
                "Get the state of a conversation that the task may use.",
                body: "WorkConversationName", [.init(200, "The state.", schema: "ConversationState"), stale],
                readConversationState),
            route(
                "history", "read_turn_history", "Get a part of the conversation's history for a leased turn.",
                body: "WorkHistory", [.init(200, "The items.", schema: "WorkHistoryPage"), stale], readHistory),
            route(
                "upload", "download_upload", "Download an upload that the leased step's task names.",
                body: "WorkUpload",
                [.init(200, "The bytes of the upload."), Self.missing, stale], download),
            route(
                "file", "read_work_file", "Download a file of the leased step's task or conversation.",
                body: "WorkFile", [.init(200, "The bytes of the file."), Self.missing, stale, lost], readFile),
            createFileRoute,
            route(
                "log", "log_work", "Add log lines to the task's journal. Safe to repeat.", body: "WorkLog",
                isLarge: true,
                [.init(204, "Recorded."), stale], log),
        ]
    }

    private static let missing = Route.Response(404, "The step has nothing of that name.", schema: "Problem")

    // MARK: Heartbeats

    private func heartbeat(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(call.body, fields: ["leases"], limits)
        guard case .array(let entries)? = body["leases"]?.value, (1...Self.leasesPerHeartbeat).contains(entries.count)
        else {
            throw .invalid("leases", "must be an array of 1 to \(Self.leasesPerHeartbeat) objects with a lease")
        }
        var (renewed, ended): ([StateHash], [FieldProblem]) = ([], [])
        var cancelling: [JSONValue] = []
        defer { workers.leases.renew(renewed) }
        for (place, entry) in entries.enumerated() {
            var fields = try entry.fields(["lease", "percent", "message"], at: "leases[\(place)]")
            let text = fields.requiredText("lease", Self.leaseBytes)
            let (percent, message) = (fields.integer("percent", 0...100), fields.text("message", 0...1_000))
            try fields.check(within: "leases[\(place)]")
            do throws(Problem) {
                let step = try await readingLease(text, call)
                let job = step.job
                renewed.append(step.token.id)
                if job.task.status == .cancelling { cancelling.append(.integer(Int64(place))) }
                if job.isDryReplay { continue }
                if percent != nil || message != nil { tell(percent: Int(percent ?? 0), message, of: job) }
            } catch {
                guard error.code == .staleLease else { throw error }
                ended.append(FieldProblem("leases[\(place)]", error.detail ?? ""))
            }
        }
        try requireLeader()
        guard ended.isEmpty else { throw Problem(.staleLease, fields: ended) }
        return cancelling.isEmpty
            ? Answer(status: 204) : .json(JSONValue(members: ["cancelling": .array(cancelling)]).written())
    }

    /// Sends a progress tick, as executors do.
    private func tell(percent: Int, _ message: String?, of job: JobView) {
        let tick = JSONWriter.document { json in
            json.object { json in
                json.field("task_id", job.task.key.id)
                json.field("tenant", job.task.key.tenant)
                json.field("percent", min(99, job.task.progressPercent + percent / job.task.spec.steps.count))
                json.field("agent", job.plan.agent)
                json.field("step", message.map(redact) ?? job.plan.id)
                json.field("attempt", job.task.record.attempt)
                json.field("node", cluster.name(of: cluster.identity.node))
            }
        }
        cluster.broadcast(.taskProgress, tick)
    }

    /// A node that is cut off would swallow heartbeats and see no new steps, so it sends the worker elsewhere.
    func requireLeader() throws(Problem) {
        if cluster.isFenced { throw Problem(.noQuorum, "this node has no contact with a leader; try another node") }
    }

    // MARK: Leases

    /// The step that a lease holds, for a call that a dry replay must not make.
    func lease(_ text: String, _ call: Call) async throws(Problem) -> LeasedStep {
        let step = try await readingLease(text, call)
        guard !step.job.isDryReplay else { throw Problem(WorkerError.dryReplay) }
        return step
    }

    /// The step that a lease holds or replays.
    func readingLease(_ text: String, _ call: Call) async throws(Problem) -> LeasedStep {
        guard let token = LeaseToken(text[...]) else {
            throw Problem(.staleLease, "this is not a lease; send it as the claim returned it")
        }
        var job = token.readableJob(in: cluster.state)
        if job == nil {
            do throws(RequestError) {
                job = token.readableJob(in: try await cluster.read(.session(token.revision)))
            } catch {
                throw Problem(read: error)
            }
        }
        guard let job, job.task.key.tenant == call.tenant else { throw stale(token, call) }
        try require(job.record.queue, call.caller)
        guard !cluster.state.isRevoked(job) else { throw stale(token, call) }
        if call.caller.scope != nil, let agent = cluster.state.agent(tenant: call.tenant, id: job.plan.agent),
            !call.caller.reaches(agent.record.ownership)
        {
            throw Problem(.staleLease, "the step's agent belongs to another team")
        }
        return step(of: job, token)
    }

    func step(of job: JobView, _ token: LeaseToken) -> LeasedStep {
        LeasedStep(job, token: token, cluster: cluster, values: values, journal: journal)
    }

    func require(_ queue: String, _ caller: Principal) throws(Problem) {
        guard !caller.mayWork(on: queue) else { return }
        throw Problem(
            .forbidden,
            "this key is not for the queue \(queue); create one with amas keys create TITLE --queue \(queue)")
    }

    func stale(_ token: LeaseToken, _ call: Call) -> Problem {
        let status = TaskKey(tenant: call.tenant, id: token.taskID).flatMap { cluster.state.task($0)?.status }
        return Problem(WorkerError.staleLease(status))
    }

    /// Workers' commands are not audit events: there is one for every step.
    func propose(_ body: Command.OneOf_Body, _ call: Call) async throws(Problem) -> Outcome {
        do throws(RequestError) {
            return try await cluster.propose(body, tenant: call.tenant, act: nil)
        } catch {
            throw Problem(write: error)
        }
    }
}

extension JobView {
    /// The time that a worker gives as seconds since it received the claim.
    func wall(after seconds: Double) -> UInt64 { record.lease.claimedWall + UInt64(seconds * 1_000_000) }
}

extension BodyFields {
    /// Seconds since the worker received the claim: up to ten years.
    mutating func secondsOfLease(_ field: String) -> Double? { number(field, 0...315_360_000) }
}
