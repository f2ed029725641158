/// The agents that can take a task, compared by utility: success × quality × the chance of meeting the deadline, less
/// a penalty for cost.
public struct Ranking: Sendable {
    public struct Candidate: Sendable {
        public let estimate: StepEstimate
        /// The probability of finishing within the deadline.
        public let onTime: Double
        /// 0.1 for the most expensive candidate, and 1 more if the median cost exceeds the budget.
        public let costPenalty: Double
        /// On the scale of feedback as soon as any candidate has some.
        fileprivate let qualityCounts: Counts?

        /// An agent without scores is assumed to be perfect, so that it gets tried.
        fileprivate var quality: Double { qualityCounts.map { Double($0.mean) } ?? 1 }

        /// The expected utility.
        public var score: Double { estimate.rating.success * quality * onTime - costPenalty }

        /// The centre of the success draws.
        fileprivate var optimisticSuccess: Double {
            estimate.rating.success + Ranking.optimism * estimate.rating.successCounts.variance.squareRoot()
        }

        fileprivate var deviation: Double {
            let rating = estimate.rating
            let ofQuality = (qualityCounts.map(\.variance) ?? 0) * rating.success * rating.success
            let ofSuccess = rating.successCounts.variance * Ranking.spread * Ranking.spread
            return (ofSuccess * quality * quality + ofQuality).squareRoot() * onTime
        }
    }

    private static let resamples: Int = 64
    /// Scales the success posterior's width. The full width keeps trying agents that are clearly worse.
    private static let spread: Double = 0.5
    /// Standard deviations added to each success draw, so that an agent with an unlucky start is tried again.
    private static let optimism: Double = 0.7

    /// In the order of the estimates.
    public let candidates: [Candidate]

    /// Priors play no part: an agent without history counts as quick and free.
    public init(_ estimates: [StepEstimate], deadlineSeconds: Double? = nil, budgetUSD: Double? = nil) {
        precondition(!estimates.isEmpty, "there is a candidate")
        let highest = estimates.filter(\.hasAmounts).map(\.costUSD.p50).max() ?? 0
        let hasFeedback = estimates.contains { $0.rating.feedbackCounts != nil }
        candidates = estimates.map { estimate in
            let rating = estimate.rating
            let quality =
                hasFeedback ? rating.feedbackCounts ?? rating.expectedFeedback.scaled(by: 4) : rating.ownCounts
            guard estimate.hasAmounts else {
                return Candidate(estimate: estimate, onTime: 1, costPenalty: 0, qualityCounts: quality)
            }
            let cost = estimate.costUSD.p50
            return Candidate(
                estimate: estimate, onTime: deadlineSeconds.map(estimate.seconds.probability) ?? 1,
                costPenalty: (highest > 0 ? 0.1 * cost / highest : 0) + (cost > budgetUSD ?? .infinity ? 1 : 0),
                qualityCounts: quality)
        }
    }

    /// Thompson sampling: draws each candidate's success and quality from their posteriors, and takes the best.
    /// - Returns: `propensity` is the estimated probability of this choice.
    public func choose(seed: UInt64) -> (index: Int, propensity: Double) {
        guard candidates.count > 1 else { return (0, 1) }
        var random = SeededRandom(seed: seed)
        let choice = best { index in
            let (candidate, rating) = (candidates[index], candidates[index].estimate.rating)
            let quality = candidate.qualityCounts.map { random.beta($0) } ?? candidate.quality
            let noise = Self.spread * (random.beta(rating.successCounts) - rating.success)
            return (candidate.optimisticSuccess + noise) * quality * candidate.onTime - candidate.costPenalty
        }
        let means = candidates.map { $0.optimisticSuccess * $0.quality * $0.onTime - $0.costPenalty }
        let deviations = candidates.map(\.deviation)
        // The real draw counts as one of them, so the propensity is never 0.
        let wins = (1..<Self.resamples).count { _ in
            best { means[$0] + deviations[$0] * random.roughNormal() } == choice
        }
        return (choice, Double(wins + 1) / Double(Self.resamples))
    }

    private func best(by utility: (Int) -> Double) -> Int {
        var (best, highest) = (0, -Double.infinity)
        for index in candidates.indices {
            let value = utility(index)
            if value > highest { (best, highest) = (index, value) }
        }
        return best
    }
}
