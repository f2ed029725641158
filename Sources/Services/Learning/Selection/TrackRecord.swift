/// How an agent does on a task type, as one user sees it.
public struct AgentRating: Sendable, Equatable {
    public let taskType: String
    public let agent: String
    /// Finished steps of all users.
    public let samples: Int
    /// The effective number of feedback scores.
    public let feedbackSamples: Double
    /// The counts include the uniform prior.
    let successCounts: Counts
    /// The results' own scores, with a prior. Nil without any.
    let ownCounts: Counts?
    /// The feedback that the own scores suggest, with the weight of one observation.
    let expectedFeedback: Counts
    /// Includes `expectedFeedback`. Nil without feedback.
    let feedbackCounts: Counts?

    /// False also if all steps are those of an outlier.
    var hasEvidence: Bool { successCounts.total > 2 }
    public var success: Double { Double(successCounts.mean) }
    /// Nil without any score.
    public var quality: Double? { (feedbackCounts ?? ownCounts).map { Double($0.mean) } }
}

/// What has been observed of an agent on a task type.
struct TrackRecord: Archived {
    /// One feedback score counts this many times as much as all of the results' own scores together.
    private static let feedbackWeight: Float = 2
    /// Keeps one poor result from deciding the rating. Its mean is `StepEstimate.priorQuality`.
    private static let qualityPrior = Counts(good: 2.4, bad: 0.6)
    /// The feedback that a flawless own score suggests. A higher score helps an agent against unrated ones.
    private static let neutralFeedback: Float = 0.75

    var taskType: String = ""
    var agent: String = ""
    var samples: UInt32 = 0
    var success = Rating()
    var quality = Rating()
    var feedback = Rating()

    func rating(for user: UInt64) -> AgentRating {
        let (own, given) = (quality.counts(for: user), feedback.counts(for: user))
        let ownCounts = own.total > 0 ? own + Self.qualityPrior : nil
        let mean = (ownCounts?.mean ?? 1) * Self.neutralFeedback
        let expected = Counts(good: mean, bad: 1 - mean)
        return AgentRating(
            taskType: taskType, agent: agent, samples: Int(samples), feedbackSamples: Double(given.total),
            successCounts: success.counts(for: user) + Counts(good: 1, bad: 1),
            ownCounts: ownCounts, expectedFeedback: expected,
            feedbackCounts: given.total > 0 ? given.scaled(by: Self.feedbackWeight) + expected : nil)
    }

    mutating func archive(_ archive: inout Archive) {
        archive.field(&taskType)
        archive.field(&agent)
        archive.field(&samples)
        success.archive(&archive)
        quality.archive(&archive)
        feedback.archive(&archive)
    }
}
