package import AgentRuntime
import AnalysisKit
package import ClusterState
import Orchestration
import SwiftProtobuf
import TextEncoding

/// How a worker ends its lease.
package enum WorkerOutcome: Sendable {
    /// - Parameters:
    ///   - data: JSON.
    ///   - file: where the value is, if `data` is only a null in its place.
    case result(data: [UInt8], file: AgentResult.DataFile?, summary: String, output: String, quality: Double)
    /// - Parameter retryMilliseconds: nil for the default backoff.
    case error(message: String, mayRetry: Bool, retryMilliseconds: UInt64?)
    /// The replay has left the stored path, so another attempt would too.
    case diverged(message: String)
    /// The function of this checkpoint may have had its effect, and must not run twice. A user decides.
    case outcomeUnknown(checkpoint: String, message: String)
    /// The agent has not caught the rejection of an approval.
    case rejected(message: String)
    /// The worker stops; another one continues at once.
    case release

    /// The report for the log. It ends the task too if this is its last step, so that the task needs no node.
    package func report(on job: JobView, in state: ClusterState, wallTime: UInt64) async -> StepCompleted {
        var command = StepCompleted()
        (command.taskID, command.step) = (job.task.key.id, job.record.step)
        var report: StepReport
        switch self {
        case .release:
            (command.outcomeCode, command.sparesAttempt) = (.retry, true)
            return command
        case .diverged(let message):
            report = StepRunner.failed(message, after: 0)
            report.failure?.reasonCode = .diverged
        case .rejected(let message):
            report = StepRunner.failed(message, after: 0)
            report.failure?.reasonCode = .rejected
        case .outcomeUnknown(let checkpoint, let message):
            report = StepRunner.failed(message, after: 0)
            report.failure?.reasonCode = .outcomeUnknown
            report.failure?.subject = checkpoint
        case .error(let message, let mayRetry, let delay):
            report = StepRunner.failed(message, after: 0)
            if job.record.lease.isOverBudget {
                report.failure?.reasonCode = .budget
                if job.task.spec.asksForBudget, job.task.status != .cancelling {
                    // The log turns this into a request for a higher budget.
                    report.outcome = .retry
                    command.sparesAttempt = true
                }
            } else if mayRetry, state.hasAttemptsLeft(job.record, job.task.spec) {
                report.outcome = .retry
                command.retryMilliseconds = delay ?? RetryDelay.milliseconds(after: job.record.failures)
            } else if mayRetry {
                report.failure?.reasonCode = .maxAttempts
            }
        case .result(let data, let file, let summary, let output, let quality):
            var result = AgentResult(summary: summary, output: output, provider: "worker")
            (result.data, result.qualityScore) = (data, quality)
            result.dataFile = file
            result.summary = result.summary.cut(toBytes: AgentLimits().summaryBytes)
            result.account(for: job, in: state, wallTime: wallTime)
            report = StepRunner.report(result, after: 0)
        }
        (command.outcomeCode, command.summary) = (report.outcome, report.summary)
        if let payload = report.payload { command.result = payload }
        if let quality = report.qualityPpm { command.qualityPpm = quality }
        if let failure = report.failure { command.failure = failure }
        // Without a finish, a node combines the results.
        if report.outcome != .retry,
            let finish = try? await Aggregation.finishIfLast(command.step, report, of: job.task.key, in: state),
            finish.result.length + command.result.length <= UInt64(TaskRun.inlineResultBytes)
        {
            command.finish = finish
        }
        return command
    }
}

extension AgentResult {
    /// Fills in the time and the model calls that the log has of the step.
    fileprivate mutating func account(for job: JobView, in state: ClusterState, wallTime: UInt64) {
        let step = state.steps(of: job.task.key)[Int(job.record.step)].record ?? StepRecord()
        let leased = max(wallTime, job.record.lease.claimedWall) - job.record.lease.claimedWall
        durationSeconds = Double(step.durationMilliseconds + leased / 1_000) / 1_000
        guard !step.usage.provider.isEmpty else { return }
        (provider, model, costMicroUSD) = (
            step.usage.provider, step.usage.model, Int64(clamping: step.usage.costMicroUsd)
        )
        tokens = TokenCount(
            input: Int(clamping: step.usage.inputTokens), output: Int(clamping: step.usage.outputTokens))
    }
}
