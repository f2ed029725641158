import AgentRuntime
package import ClusterState

/// What running one step has brought, ready to become a checkpoint.
package struct StepReport: Sendable {
    /// The large parts are behind a reference, because a report passes through many async frames.
    private final class Content: Sendable {
        let result: AgentResult?
        let payload: Payload?
        let usage: StepUsage?

        init(result: AgentResult?, payload: Payload?, usage: StepUsage?) {
            self.result = result
            self.payload = payload
            self.usage = usage
        }
    }

    private let content: Content
    package var outcome: StepOutcomeCode
    package var summary: String
    var durationMilliseconds: UInt64
    package var failure: Failure?
    /// Whether another attempt may go better.
    var retry: Retry

    var result: AgentResult? { content.result }
    /// The agent's result as JSON; nil if there is none.
    package var payload: Payload? { content.payload }
    var usage: StepUsage? { content.usage }

    init(
        outcome: StepOutcomeCode, result: AgentResult?, payload: Payload?, summary: String, usage: StepUsage?,
        durationMilliseconds: UInt64, failure: Failure?, retry: Retry
    ) {
        content = Content(result: result, payload: payload, usage: usage)
        self.outcome = outcome
        self.summary = summary
        self.durationMilliseconds = durationMilliseconds
        self.failure = failure
        self.retry = retry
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
