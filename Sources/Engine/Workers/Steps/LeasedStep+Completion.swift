import Access
import AgentRuntime
package import ClusterState
import FoundationEssentials
import Orchestration
import SwiftProtobuf
package import Telemetry

extension LeasedStep {
    /// How a worker ends its lease.
    package enum Completion {
        case result(WorkerResult, conversation: ConversationChange? = nil)
        case failure(WorkerOutcome, traceback: String?, forgotten: [String])
        case release
        case approval(ApprovalRequested)
        case wait(StepSuspended)
        /// The outcome of a dry replay.
        case replay(ReplayOutcomeCode, message: String)
    }

    /// What a completion has done to the step. The raw values are labels of a metric.
    package enum Ending: String, CaseIterable {
        case completed, failed, retry, released, approval, wait
        case dryReplay = "dry_replay"
    }

    package func complete(_ completion: Completion, at now: WallTime) async throws(WorkerError) -> Ending {
        guard !job.isDryReplay else {
            try await completeDryReplay(completion)
            return .dryReplay
        }
        var command: JobReported
        switch completion {
        case .replay: throw .invalid(field: "replay", reason: "is only for the lease of a dry replay")
        case .wait(var suspension):
            try requireProtocolTwo(for: "a wait")
            suspension.holder = token.holder
            try await propose(.stepSuspended(suspension))
            return .wait
        case .approval(var request):
            if request.timeoutMilliseconds > 0 || request.returnsRejection {
                try requireProtocolTwo(for: "timeout_seconds or return_rejection")
            }
            request.holder = token.holder
            try await propose(.approvalRequested(request))
            return .approval
        case .result(let result, let change):
            guard change == nil || job.task.spec.isTurn else {
                throw .invalid(field: "conversation", reason: "is only for a turn of a conversation")
            }
            do throws(WorkerError) {
                try await commit(result, with: change, at: now, checksUsage: cluster.state.checksUsage)
            } catch {
                guard case .rejected(.invalid(field: "expected_usage")) = error else { throw error }
                // This node has applied the rejection, and with it every model call that preceded the result.
                try await commit(result, with: change, at: now, checksUsage: false)
            }
            return .completed
        case .release:
            command = await report(.release, at: now)
        case .failure(let failure, let traceback, let forgotten):
            if let traceback { journal?.record(traceback: traceback, ofAttemptClaimedAt: job.record.lease.claimedWall) }
            command = await report(failure, at: now)
            if job.record.lease.isProtocolTwo { command.forgotten = forgotten }
        }
        try await propose(.jobReported(command))
        if command.report.sparesAttempt { return command.report.failure.reasonCode == .budget ? .approval : .released }
        return command.report.outcomeCode == .retry ? .retry : .failed
    }

    private func completeDryReplay(_ completion: Completion) async throws(WorkerError) {
        var command = ReplayReported()
        command.holder = token.holder
        switch completion {
        case .replay(let outcome, let message):
            command.outcomeCode = outcome
            command.message = message
        case .release: break
        case .result, .failure, .approval, .wait: throw .dryReplay
        }
        try await propose(.replayReported(command))
    }

    /// Puts the step back into its queue after a delay, without counting an attempt.
    package func postpone(milliseconds: UInt64) async throws(WorkerError) {
        var command = JobReported()
        command.leaseSha256 = Data(token.id.bytes)
        command.report.taskID = token.taskID
        command.report.step = token.step
        command.report.outcomeCode = .retry
        command.report.sparesAttempt = true
        command.report.retryMilliseconds = .init(milliseconds)
        try await propose(.jobReported(command))
    }

    /// The value stays in the result if it fits there, and otherwise goes to the file store.
    private func commit(
        _ result: WorkerResult, with change: ConversationChange?, at now: WallTime, checksUsage: Bool
    ) async throws(WorkerError) {
        // It is read before the result is built, so it is never newer than the usage in the result.
        let usage = cluster.state.usage(ofStep: job.record.step, of: key)
        let limit = job.task.record.resultLimitBytes
        let room = WorkerResult.commandBytes - (change?.encodedByteCount ?? 0)
        func fitting(_ candidates: [WorkerOutcome]) async -> JobReported? {
            for candidate in candidates {
                var command = await report(candidate, at: now)
                if let change { command.conversation = change }
                if checksUsage { command.expectedUsage = usage }
                let payload = command.report.result
                if payload.length <= limit, payload.inlineByteCount <= room { return command }
            }
            return nil
        }
        if let command = await fitting(result.inline(within: limit)) {
            try await propose(.jobReported(command))
            return
        }
        let remedy = job.record.lease.isProtocolTwo ? "shorten its summary and output" : Self.largeDataRemedy
        let tooLarge = WorkerError.tooLarge(
            "the limit for a result (cluster setting result_limit_bytes) is \(limit) bytes; \(remedy)")
        // A client of the same age as a worker of protocol 1 would take a value in a file for null.
        guard job.record.lease.isProtocolTwo else { throw tooLarge }
        let file = try await WorkerError.offLoop { try await values.store(result: result.data, of: job.task) }
        do throws(WorkerError) {
            guard let command = await fitting(result.outcomes(file: file)) else { throw tooLarge }
            try await propose(.jobReported(command))
        } catch {
            if !error.isServerFault { await values.discard(file.id) }
            throw error
        }
    }

    private func report(_ outcome: WorkerOutcome, at now: WallTime) async -> JobReported {
        var command = JobReported()
        command.leaseSha256 = Data(token.id.bytes)
        command.report = await outcome.report(
            on: job, in: cluster.state, wallTime: UInt64(clamping: now.microsecondsSince1970))
        return command
    }
}
