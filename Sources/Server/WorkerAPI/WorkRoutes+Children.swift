import APICore
import APISupport
import Access
import AgentRuntime
import ClusterState
import JSON
import Orchestration
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry
import Workers

extension WorkRoutes {
    /// The field of a request that describes the child.
    private enum ChildField: String {
        case task, message
    }

    static let childrenPerRead = 200
    /// A response ends before the child that would take it past this, unless that is the first.
    private static let childPageBytes = 4 << 20

    /// `POST /api/v1/work/spawn`
    func spawn(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(
            call.body, fields: ["lease", "name", "call", "started", "task", "detached"], limits)
        return try await spawn(from: .task, of: body, call)
    }

    /// `POST /api/v1/work/send`
    func sendToConversation(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(
            call.body, fields: ["lease", "name", "call", "started", "message", "to"], limits, opaque: ["message"])
        return try await spawn(from: .message, of: body, call)
    }

    private func spawn(from field: ChildField, of body: JSONNode, _ call: Call) async throws(Problem) -> Answer {
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = ChildSpawned()
        command.name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        command.call = fields.text("call", 0...Limits.version1.callBytes) ?? ""
        command.child.isDetached = fields.flag("detached") ?? (field == .message)
        let started = fields.secondsOfLease("started")
        try fields.check()
        guard let content = body[field.rawValue] else { throw .invalid(field.rawValue, "is required") }
        let step = try await lease(text, call)
        command.holder = step.token.holder
        command.startedWall = started.map(step.job.wall) ?? 0
        try await Problem.reporting {
            try step.requireProtocolTwo(for: "a child")
            guard (step.checkpoint(named: command.name)?.details.contentCode ?? .pending) == .pending else { return }
            let child: (task: SubmitTask, call: Call)
            if let to = body["to"] {
                let target = try target(to, of: step.job)
                command.targetCode = target.isShared ? .shared : .customer
                child = try await children.prepare(message: content, to: target, of: call, under: step.job)
            } else if field == .message {
                child = try await children.prepare(report: content, of: call, under: step.job)
            } else {
                child = try await children.prepare(content, of: call, under: step.job)
            }
            try await start(child, as: command, under: step)
        }
        guard let row = step.checkpoint(named: command.name) else { throw Problem(step.staleLease) }
        guard row.hasChild else { throw .invalid("name", "is taken by a checkpoint that is not a child") }
        return .json { json in
            json.field("name", command.name)
            json.field("value", object: { $0.field("task_id", row.child.taskID) })
        }
    }

    private func target(_ node: JSONNode, of job: JobView) throws(Problem) -> ConversationTarget {
        var fields = try node.fields(ConversationTarget.fields + ["waits"], at: "to")
        let waits = fields.flag("waits") ?? false
        let target = try ConversationTarget(&fields, within: "to", for: job, in: cluster.state)
        guard !waits || !cluster.state.isConversation(target.name, of: job.task) else {
            throw .invalid(
                "to", "a task cannot ask its own conversation, because its turns run one at a time; use send")
        }
        return target
    }

    private func start(
        _ child: (task: SubmitTask, call: Call), as request: ChildSpawned, under step: LeasedStep
    ) async throws(Problem) {
        // Cancelling the backtest would not stop a detached child from spending its budget.
        if request.child.isDetached, cluster.state.scoringTask(among: [step.key.id], tenant: step.key.tenant) != nil {
            throw .invalid("detached", "a backtest's scorer and its descendants cannot start detached children")
        }
        var command = request
        command.child.taskID = child.task.taskID
        command.spec = child.task.spec
        if child.task.hasTurn { command.turn = child.task.turn }
        try await Problem.reporting { try step.refuseDeadlock(spawning: command) }
        let outcome: Outcome
        do throws(RequestError) {
            let body = Command.OneOf_Body.childSpawned(command)
            let act = child.call.act(body.resource).redacted
            outcome = try await cluster.propose(body, tenant: step.key.tenant, act: act)
        } catch {
            throw Problem(write: error)
        }
        switch outcome {
        case .rejected(.wrongState):
            throw .invalid("detached", "a task that was cancelled can start only detached children")
        case .rejected(.invalid(field: "children")):
            throw Problem(
                .tooLarge,
                "a task can start \(Limits.version1.childrenPerTask) children; let its children start the rest")
        case .rejected(.invalid(field: "lineage")):
            throw Problem(.tooLarge, "a task can have \(Limits.version1.ancestors) ancestors")
        case .rejected(.conversation(.unknown)): throw .invalid("message", "the conversation was deleted")
        case .rejected(.conversation(let refusal)) where refusal == .otherCustomer || refusal == .customerErasing:
            throw .invalid(command.hasTurn ? "message" : "task", refusal.explanation)
        case .rejected(.conversation(.tooManyTurns)):
            throw Problem(.overloaded, ConversationRefusal.tooManyTurns.explanation)
        case .rejected(let rejection): throw Problem(step.error(for: rejection, of: .childSpawned(command)))
        case .done(let count): spawned.increment(by: Int(count))
        case .task, .replayed, .batch: throw Problem(.internal)
        }
    }

    /// `POST /api/v1/work/children`
    func readChildren(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "task_ids"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let ids = fields.texts("task_ids", 1...Limits.version1.identifierBytes, atMost: Self.childrenPerRead) ?? []
        try fields.check()
        guard !ids.isEmpty else { throw .invalid("task_ids", "must name at least one child") }
        let parent = try await lease(text, call).job.task.key
        let documents = try await outcomes(of: ids, childrenOf: parent, in: newest(), bytes: Self.childPageBytes)
        return .json { json in
            json.name("tasks")
            json.array(of: documents) { $0.raw($1) }
        }
    }

    /// The documents of as many children as fit in the limit, and at least of the first.
    func outcomes(of ids: [String], childrenOf parent: TaskKey, in state: ClusterState, bytes limit: Int)
        async throws(Problem) -> [[UInt8]]
    {
        try await Problem.offLoop { () -> [[UInt8]] in
            var documents: [[UInt8]] = []
            var missing: Set<String> = []
            var bytes = 0
            for id in ids {
                var document = Array("null".utf8)
                if let child = try await tasks.child(id, of: parent, in: state) {
                    document = try await outcome(of: child, for: state.task(parent))
                } else if let key = TaskKey(tenant: parent.tenant, id: id), !cluster.state.isDeleted(key) {
                    missing.insert(id)
                }
                bytes += document.count
                if bytes > limit, !documents.isEmpty { break }
                documents.append(document)
            }
            try refuseLostChildren(among: missing, of: parent, in: state)
            return documents
        }
    }

    /// Null would tell the parent that a child has failed, although it may have completed.
    private func refuseLostChildren(among ids: Set<String>, of parent: TaskKey, in state: ClusterState) throws(Problem)
    {
        guard !ids.isEmpty, let task = state.task(parent) else { return }
        for step in task.spec.steps.indices {
            let checkpoints = state.checkpoints(of: parent, step: UInt32(step))
            guard let lost = checkpoints.first(where: { ids.contains($0.record.child.taskID) }) else { continue }
            throw Problem(
                .valueLost, "the child \(lost.record.child.taskID) has expired, or was lost with PostgreSQL's data")
        }
        guard task.spec.isTurn, let other = ids.min() else { return }
        throw .invalid("task_ids", "\(other) is not a child of this turn; let it send to the conversation instead")
    }

    private func outcome(of child: StoredTask, for parent: TaskView?) async throws(Problem) -> [UInt8] {
        guard !child.isLostInRecovery else {
            throw Problem(.valueLost, "the outcome of the child \(child.key.id) was lost with PostgreSQL's data")
        }
        var result = child.result
        if let text = result, let file = AgentResult.DataFile(inResult: text),
            let null = RawJSON.member("data", of: text)
        {
            let value = try await Problem.offLoop { try await values.result(file, of: child.key) }
            result?.replaceSubrange(null.indices, with: value)
        }
        if child.execution.outlivesParent, let result, let parent {
            try await children.copyFiles(inResult: result, of: child.key, to: parent)
        }
        return JSONWriter.document { json in
            json.object { json in
                child.writeChildFields(to: &json)
                json.field("result", raw: result)
                json.field("summary", child.summary)
                json.name("error_details")
                if let failure = child.failure { failure.write(to: &json) } else { json.null() }
            }
        }
    }
}
