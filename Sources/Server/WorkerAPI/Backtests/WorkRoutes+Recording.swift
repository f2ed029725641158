import APICore
import APISupport
import ClusterState
import JSON
import Logging
import Orchestration
import SwiftProtobuf
import Workers

extension WorkRoutes {
    /// Stores what a backtest needs and the commit of the result would lose.
    func completeRecord(
        of step: LeasedStep, with result: WorkerResult, changing change: ConversationChange?
    ) async throws(Problem) {
        if step.job.task.spec.isTurn {
            try await storeHidden(RecordedStep.turnPrefix, of: step) {
                try await newRecording(of: leasedTurn(step), change ?? ConversationChange()).serializedBytes()
            }
        }
        if let unredacted = result.unredacted {
            try await storeHidden(RecordedStep.resultPrefix, of: step) {
                try await Problem.offLoop { unredacted.digest }
            }
        }
    }

    /// Later turns change the conversation, so an export of a failed one needs a copy of what it has read.
    func recordStart(ofFailed step: LeasedStep, error: JSONNode?) async throws(Problem) {
        let job = step.job
        let mayRetry = error?["retry"].map { JSONValue($0) } != false
        guard job.task.spec.isTurn, !job.isDryReplay, job.task.status != .cancelling,
            !mayRetry || !cluster.state.hasAttemptsLeft(job.record, job.task.spec)
        else { return }
        try await storeHidden(RecordedStep.turnPrefix, of: step) {
            try await newRecording(of: leasedTurn(step), ConversationChange()).serializedBytes()
        }
    }

    /// A failure must not fail the step.
    private func storeHidden(
        _ prefix: String, of step: LeasedStep, content: () async throws -> [UInt8]
    ) async throws(Problem) {
        var command = CheckpointSaved()
        command.name = "\(prefix)\(step.job.record.claims)"
        // This hides the row from workers and the journal.
        command.details.modelCaller.callID = "record"
        // The record keeps the packs that the turn began with.
        if prefix == RecordedStep.turnPrefix, let conversation = cluster.state.turn(of: step.key)?.conversation,
            conversation.hasDirectory
        {
            command.details.directory = conversation.directory
        }
        guard step.checkpoint(named: command.name) == nil else { return }
        do {
            _ = try await step.store(content(), as: command, counting: checkpoints)
        } catch {
            // An earlier operation of the flush has failed, so the completion must not be applied either.
            if BatchPlace.current?.isSkipped == true { throw Problem(WorkerError.unexpectedOutcome) }
            logger.warning(
                "cannot complete the record for backtests",
                metadata: ["task_id": "\(step.key.id)", "checkpoint": "\(command.name)"])
        }
    }
}
