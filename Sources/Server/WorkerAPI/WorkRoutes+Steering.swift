import APICore
import APISupport
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import Workers

extension WorkRoutes {
    /// The messages of one call end with the one that reaches this.
    private static let takenBytes = 4 << 20

    /// `POST /api/v1/work/new_messages`
    func takeMessages(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "name", "call", "started"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = CheckpointSaved()
        command.name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        command.details.call = fields.text("call", 0...Limits.version1.callBytes) ?? ""
        let started = fields.secondsOfLease("started")
        try fields.check()
        try cluster.state.require(version: ClusterState.chatsSince, for: "steering")
        let step = try await lease(text, call)
        _ = try leasedTurn(step)
        command.details.startedWall = started.map(step.job.wall) ?? 0
        while (step.checkpoint(named: command.name)?.details.contentCode ?? .pending) == .pending {
            // The read includes every message that another node has acknowledged.
            try await storeOfferedMessages(in: newest(), as: command, under: step)
            _ = try await lease(text, call)
        }
        guard let row = step.checkpoint(named: command.name) else { throw Problem(step.staleLease) }
        guard row.details.contentCode == .value, !row.isModelResponse else {
            throw .invalid("name", "is taken by a checkpoint that has no messages")
        }
        let value = try await value(of: row, step)
        return .json { json in
            json.field("name", command.name)
            json.field("value", raw: value)
        }
    }

    /// Stores nothing if one of the messages is cancelled or taken meanwhile.
    private func storeOfferedMessages(in state: ClusterState, as request: CheckpointSaved, under step: LeasedStep)
        async throws(Problem)
    {
        var command = request
        var documents: [[UInt8]] = []
        var bytes = 0
        for turn in state.steeringTurns(of: step.key) where turn.takenBy.isEmpty && bytes < Self.takenBytes {
            let message = try await state.bytes(of: turn.message)
            bytes += message.count + turn.context.count
            command.takenMessages.append(turn.taskID)
            documents.append(
                JSONWriter.document { json in
                    json.object { json in
                        json.field("task_id", turn.taskID)
                        json.field("sender", turn.sender)
                        json.field("message", raw: message)
                        if !turn.context.isEmpty { json.field("context", raw: [UInt8](turn.context)) }
                    }
                })
        }
        let value = JSONWriter.document { json in json.array(of: documents) { $0.raw($1) } }
        try await Problem.offLoop { [command] in
            do throws(WorkerError) {
                if try await step.store(value, as: command, counting: checkpoints) {
                    takenMessages.increment(by: command.takenMessages.count)
                }
            } catch {
                guard case .rejected(.stale) = error else { throw error }
            }
        }
    }

    /// `POST /api/v1/work/conversation_state`
    func readConversationState(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease"] + ConversationTarget.fields)
        let text = fields.requiredText("lease", Self.leaseBytes)
        try fields.check()
        let job = try await lease(text, call).job
        let target = try ConversationTarget(&fields, within: nil, for: job, in: cluster.state)
        guard let found = try await children.find(target, under: job) else {
            return .json { $0.field("state", raw: nil) }
        }
        guard !found.isLost else { throw .invalid("key", ConversationRefusal.stateLost.explanation) }
        let state = try await found.state.bytes(of: found.record.state)
        return .json { $0.field("state", raw: state.isEmpty ? nil : state) }
    }
}
