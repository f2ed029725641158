import AgentRuntime
package import ClusterState

/// What running one step has brought, ready to become a checkpoint.
/// A class, because it passes through many async frames.
package final class StepReport: Sendable {
    package let outcome: StepOutcomeCode
    let result: AgentResult?
    /// The agent's result as JSON; nil if there is none.
    package let payload: Payload?
    package let summary: String
    let usage: StepUsage?
    let durationMilliseconds: UInt64
    package let failure: Failure?
    /// Whether another attempt may go better.
    let retry: Retry

    init(
        outcome: StepOutcomeCode, result: AgentResult?, payload: Payload?, summary: String, usage: StepUsage?,
        durationMilliseconds: UInt64, failure: Failure?, retry: Retry
    ) {
        self.outcome = outcome
        self.result = result
        self.payload = payload
        self.summary = summary
        self.usage = usage
        self.durationMilliseconds = durationMilliseconds
        self.failure = failure
        self.retry = retry
    }

    /// The report of a failure that may pass: a retry, or the final failure if no attempt is left.
    @inline(never)
    func retried(hasAttempt: Bool) -> StepReport {
        var failure = self.failure
        if !hasAttempt { failure?.reasonCode = .maxAttempts }
        return StepReport(
            outcome: hasAttempt ? .retry : outcome, result: result, payload: payload, summary: summary, usage: usage,
            durationMilliseconds: durationMilliseconds, failure: failure, retry: retry)
    }

    package enum Retry: Sendable {
        case never
        /// It failed in a way that passes.
        case afterPause
        /// It could not even begin, for a reason of the cluster's own: the attempt does not count.
        case onceReadable
        /// A person has to decide about something that it does.
        case onceApproved
        /// It has requested an approval itself: the attempt does not count.
        case onceRequestDecided
    }

    /// Parts in a million of the quality score.
    package var qualityPpm: UInt32? { result.map { Ppm.of($0.qualityScore) } }
}

/// Scores in the log are integers: parts in a million.
enum Ppm {
    static func of(_ score: Double) -> UInt32 { UInt32((min(1, max(0, score)) * 1_000_000).rounded()) }
}
