package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

/// Continues a failed task from its checkpoints.
package struct ResumeRoute: RouteGroup, RequestHandler {
    package let context: APIContext
    private let commands: TaskCommands
    private let journal: JournalRecorder
    private let resumes: Counter
    private let drops: Counter
    private let settlements: CounterFamily

    package init(_ context: APIContext, commands: TaskCommands, journal: JournalRecorder) {
        self.context = context
        self.commands = commands
        self.journal = journal
        resumes = context.registry.counter("amas_tasks_resumed_total", help: "Failed tasks resumed through this node.")
        drops = context.registry.counter(
            "amas_task_messages_dropped_total", help: "Messages that resumes dropped through this node.")
        settlements = context.registry.counters(
            "amas_outcomes_settled_total", help: "Unknown outcomes that users settled through this node.",
            labels: [.known("outcome", Settlement.outcomes)])
    }

    package var schemas: [NamedSchema] {
        let fields: [String: JSONValue] = [
            "from": Schemas.text(1...Limits.version1.checkpointNameBytes), "step": Schemas.text(1...limits.stepIDBytes),
            "version": Schemas.workerVersion, "budget_usd": Schemas.dollars, "settle": Settlement.schema,
            "drop_messages": [
                "type": "array", "items": Schemas.text(matching: "^message[.][0-9a-f]{1,16}$", example: "message.1"),
                "maxItems": .integer(Int64(Limits.version1.droppedMessagesPerResume)),
                "description": "IDs of journal entries. A wait that has received one is discarded, as with `from`.",
            ],
        ]
        return [("Resumption", Schemas.object(fields, isClosed: true))]
    }

    package var routes: [Route] {
        [
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/resume", access: .needsForTask(.executeTasks),
                operation: "resume_task",
                summary:
                    "Continue a failed task or a dead letter from its checkpoints, with the same idempotency keys.",
                headers: ["Idempotency-Key", "Prefer"], body: .json(schema: "Resumption", isOptional: true),
                responses: [
                    .init(202, "The task will run.", schema: "Task"),
                    .init(
                        409, "The task has not failed, needs settle, or its checkpoints have expired.",
                        schema: "Problem"),
                ], handler: resume)
        ]
    }

    private func resume(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let known = ["from", "step", "version", "budget_usd", "drop_messages", "settle"]
        var fields = try fields(of: call, known: known)
        var command = ExecuteTask()
        command.apiKey = call.caller.grant(in: cluster.state).apiKey
        command.resumption.from = fields.text("from", 1...Limits.version1.checkpointNameBytes) ?? ""
        let step = fields.text("step", 1...limits.stepIDBytes)
        command.resumption.version = fields.workerVersion() ?? ""
        command.resumption.budgetMicroUsd = try fields.newBudget(limits, in: cluster.state)
        command.resumption.droppedMessages = Self.droppedMessages(&fields)
        try fields.check()
        if !call.body.isEmpty, let settlement = try Settlement(in: object(call.body, fields: known), text: call.body) {
            command.resumption.settlement = settlement
        }
        if step != nil, command.resumption.from.isEmpty, !command.resumption.hasSettlement {
            throw .invalid("step", "needs from or settle; otherwise every step that has not completed is resumed")
        }
        let state = try await newest()
        try state.require(version: ClusterState.journalSince, for: "resuming a task")
        if !command.resumption.droppedMessages.isEmpty {
            try state.require(version: ClusterState.agentControlSince, for: "drop_messages")
        }
        let task = try await commands.tasks.document(key, state, isStrong: true)
        if command.resumption.hasSettlement {
            try state.require(version: ClusterState.onceCheckpointsSince, for: "settle")
            let failed = step == nil ? task.onlyStep(withUnknown: command.resumption.settlement.checkpoint) : nil
            command.resumption.step = if let failed { failed } else { try ordinal(ofStep: step, in: task) }
        }
        if !command.resumption.from.isEmpty { command.resumption.step = try ordinal(ofStep: step, in: task) }
        command.taskID = key.id
        command.requestedBy = call.caller.name
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        let live = state.task(key)?.record
        do throws(Problem) {
            if !command.resumption.hasSettlement { try task.requireNoUnknownOutcome() }
            if !command.resumption.version.isEmpty { try checkVersionChoice(for: task, call, in: state) }
            if live == nil || live?.hasRestore == true && task.status.isTerminal {
                try await checkStoredParts(of: task, command.resumption, in: state)
            }
            let conversations = ConversationReader(context, journal: journal)
            try await conversations.loadTurn(of: key, in: state)
            if call.prefersInOrder { try await conversations.requireEarlierTurnsRan(before: key) }
        } catch {
            return try await commands.triggered(commands.firstOutcome(under: idempotency(call), call, despite: error))
        }
        do throws(Problem) {
            let accepted = try await commands.propose(Provable(.execute(command)), call)
            if !accepted.isReplayed {
                resumes.increment()
                drops.increment(by: command.resumption.droppedMessages.count)
                if command.resumption.hasSettlement, let outcome = command.resumption.settlement.code.name {
                    settlements.with(outcome).increment()
                }
            }
            return try await commands.triggered(accepted)
        } catch {
            if error.detail == ConversationRefusal.superseded.explanation { throw error }
            if error.code == .wrongState { throw Self.notResumable(cluster.state.task(key)?.status ?? task.status) }
            if error.fields.contains(where: { $0.field == "budget_usd" }) {
                throw .invalid("budget_usd", "is the new total, so it must be more than what has been spent")
            }
            if error.fields.contains(where: { $0.field == "drop_messages" }) { throw Self.unknownMessage }
            if error.fields.contains(where: { $0.field == "settle" }) { throw Settlement.unknownCheckpoint }
            throw error.fields.contains { $0.field == "from" } ? Self.unknownCheckpoint : error
        }
    }

    private static func droppedMessages(_ fields: inout BodyFields) -> [UInt64] {
        let bounds = Limits.version1
        let ids =
            fields.texts("drop_messages", 1...bounds.identifierBytes, atMost: bounds.droppedMessagesPerResume) ?? []
        let sequences = ids.compactMap { StateJournal.sequence(ofMessage: $0) }
        if sequences.count < ids.count { fields.refuse("drop_messages", "must contain IDs of messages in the journal") }
        return Set(sequences).sorted()
    }

    /// Only the team of a queue chooses the code that runs its steps.
    private func checkVersionChoice(for task: StoredTask, _ call: Call, in state: ClusterState) throws(Problem) {
        try state.require(version: ClusterState.workerVersionsSince, for: "a resume with a version")
        let queues = task.assignedAgents.compactMap { state.agent(tenant: call.tenant, id: $0)?.record.spec.queue }
            .filter { !$0.isEmpty }
        guard !queues.isEmpty else { throw .invalid("version", "needs a task with a step for a worker") }
        let access = QueueAccess(call.caller, in: state)
        for queue in queues { try access.requireControl(of: queue, isExclusive: false) }
    }

    private func ordinal(ofStep id: String?, in task: StoredTask) throws(Problem) -> UInt32 {
        if id == nil, task.plan.count == 1 { return 0 }
        guard let place = task.plan.firstIndex(where: { $0.id == id }) else {
            throw .invalid(
                "step", "must name the step of the checkpoint: \(task.plan.map(\.id).joined(separator: ", "))")
        }
        return UInt32(place)
    }

    /// Apply cannot check the checkpoints that only PostgreSQL has.
    private func checkStoredParts(of task: StoredTask, _ resumption: Resumption, in state: ClusterState)
        async throws(Problem)
    {
        guard let parts = try await journal.resumeParts(of: task.key, in: state) else {
            throw Self.notResumable(task.status)
        }
        let messages = Set(parts.flatMap(\.checkpoints).filter(\.record.hasMessage).map(\.record.message.sequence))
        guard messages.isSuperset(of: resumption.droppedMessages) else { throw Self.unknownMessage }
        func checkpoint(_ name: String) -> CheckpointRecord? {
            parts.lazy.flatMap(\.checkpoints).first { row in
                row.step == resumption.step && !row.isApproval && row.name.utf8.elementsEqual(name.utf8)
            }?.record
        }
        if resumption.hasSettlement, checkpoint(resumption.settlement.checkpoint)?.canBeSettled != true {
            throw Settlement.unknownCheckpoint
        }
        if !resumption.from.isEmpty, checkpoint(resumption.from)?.sequence ?? 0 == 0 { throw Self.unknownCheckpoint }
    }

    private static let unknownMessage = Problem.invalid(
        "drop_messages",
        "must name messages that are unread, or that a step has received which has not completed; the journal lists them"
    )

    private static let unknownCheckpoint = Problem.invalid(
        "from",
        "must be a checkpoint of a step that has not completed, stored since state machine version "
            + "\(ClusterState.journalSince); the task's journal lists them")

    private static func notResumable(_ status: TaskStatus) -> Problem {
        guard status == .failed else {
            return Problem(.wrongState, "only a failed task can be resumed, and this one is \(status.name)")
        }
        return Problem(
            .wrongState,
            "the task's checkpoints are no longer kept (journal.resume_days), or it failed before state machine version "
                + "\(ClusterState.journalSince); execute starts it again and repeats its effects")
    }
}
