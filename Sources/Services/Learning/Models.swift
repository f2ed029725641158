/// Everything that is learned from finished steps. A value without I/O, clock or randomness: the same examples in the same
/// order give the same models.
public struct Models: Sendable {
    /// Stored models begin with it. A change needs a new state machine version.
    private static let format: UInt8 = 1

    private var successModel = SuccessModel()
    private var durations = AmountModel(unit: 0.001)
    private var costs = AmountModel(unit: 0.000_001)
    private var records = BoundedTable<TrackRecord>(capacity: 256)
    private var baseRate = RunningMean()
    private var meanQuality = RunningMean()
    public var demand = Demand()
    private var successAccuracy = Accuracy()
    private var qualityAccuracy = Accuracy()
    public private(set) var calibration = Calibration()
    /// How often an agent's results dropped so that its older history was discarded.
    public private(set) var drifts: UInt32 = 0

    public init() {}

    /// One model's accuracy, with the names that users see.
    public struct Score: Sendable {
        public let name: String
        public let metric: String
        public let baseline: String
        public let accuracy: Accuracy
    }

    public var scores: [Score] {
        let (logError, typeMean) = ("mean_absolute_log_error", "task_type_mean")
        return [
            Score(name: "success", metric: "brier", baseline: "base_rate", accuracy: successAccuracy),
            Score(name: "duration", metric: logError, baseline: typeMean, accuracy: durations.accuracy),
            Score(name: "cost", metric: logError, baseline: typeMean, accuracy: costs.accuracy),
            Score(name: "quality", metric: "mean_absolute_error", baseline: "overall_mean", accuracy: qualityAccuracy),
        ]
    }

    /// The share of recent durations at or below their predicted 90th percentile.
    public var durationCoverage: Double? { durations.coverage.count == 0 ? nil : durations.coverage.value }

    /// Whether the success model has lately done worse than the base rate. It keeps learning, and can recover.
    public var isWorseThanBaseRate: Bool { successAccuracy.isWorseThanBaseline(by: 0.005) }

    // MARK: Predicting

    public func estimate(_ features: Features) -> StepEstimate {
        let keys = FeatureKeys(features)
        let record = records[keys.cell] ?? TrackRecord(taskType: features.taskType, agent: features.agent)
        var estimate = StepEstimate(features, rating: record.rating(for: keys.user))
        if estimate.rating.hasEvidence {
            estimate.success = isWorseThanBaseRate ? baseRate.value : success(features, keys, record)
        }
        guard record.samples > 0, let seconds = durations.predict(features, keys),
            let cost = costs.predict(features, keys)
        else { return estimate }
        (estimate.seconds, estimate.costUSD, estimate.hasAmounts) = (seconds.quantiles, cost.quantiles, true)
        estimate.isExtrapolated = features.inputBytes > 2 * seconds.largestInput + 1_000
        let samples = min(Double(record.samples), seconds.samples)
        estimate.confidence = samples / (samples + 30) * (estimate.isExtrapolated || isWorseThanBaseRate ? 0.5 : 1)
        return estimate
    }

    /// An outlier's steps do not train the shared model, so their own rate predicts them.
    private func success(_ features: Features, _ keys: FeatureKeys, _ record: TrackRecord?) -> Double {
        guard let record, record.success.isOutlier(keys.user) else { return successModel.predict(features, keys) }
        return record.rating(for: keys.user).success
    }

    /// Sorted by task type and agent.
    public func ratings(for user: String) -> [AgentRating] {
        let user = FeatureKeys(Features(taskType: "", agent: "", user: user)).user
        return records.values.map { $0.rating(for: user) }.filter { $0.samples > 0 || $0.feedbackSamples > 0 }.sorted {
            ($0.taskType, $0.agent) < ($1.taskType, $1.agent)
        }
    }

    // MARK: Learning

    public mutating func learn(_ features: Features, _ result: StepResult) {
        let (keys, outcome) = (FeatureKeys(features), result.succeeded ? 1.0 : 0.0)
        let record = records[keys.cell]
        let (predicted, base) = (
            success(features, keys, record), baseRate.count == 0 ? SuccessModel.prior : baseRate.value
        )
        successAccuracy.add(
            error: (predicted - outcome) * (predicted - outcome), baseline: (base - outcome) * (base - outcome))
        calibration.add(predicted, outcome: outcome)
        baseRate.add(outcome, window: Accuracy.window)
        if record?.success.isOutlier(keys.user) != true {
            successModel.learn(features, keys, succeeded: result.succeeded)
        }
        // A step that fails early says nothing about how long the work takes.
        if result.succeeded {
            durations.learn(features, keys, result.seconds)
            costs.learn(features, keys, result.costUSD)
        } else if result.timedOut, let expected = durations.predict(features, keys),
            result.seconds > expected.quantiles.p50
        {
            // The time until a deadline is only a lower bound.
            durations.learn(features, keys, result.seconds)
        }
        records.update(keys.cell) { $0.samples = min($0.samples, .max - 1) + 1 }
        observe(outcome, \.success, of: features, threshold: 12, certainty: 20)
        guard result.succeeded, let quality = result.quality else { return }
        scoreQuality(quality, predicted: record?.rating(for: keys.user).ownCounts.map { Double($0.mean) })
        observe(quality, \.quality, of: features, threshold: 4, certainty: 20)
    }

    /// - Parameter previous: the score that this one replaces.
    public mutating func learn(feedback score: Double, replacing previous: Double?, on features: Features) {
        let keys = FeatureKeys(features)
        if let previous { records.update(keys.cell) { $0.feedback.remove(previous, by: keys.user) } }
        scoreQuality(score, predicted: records[keys.cell]?.rating(for: keys.user).quality)
        observe(score, \.feedback, of: features, threshold: 4, certainty: 1)
    }

    /// An agent that was redefined or removed starts again without ratings.
    public mutating func forgetRatings(of agent: String) {
        records.updateAll { if $0.agent == agent { $0 = TrackRecord(taskType: $0.taskType, agent: agent) } }
    }

    private mutating func scoreQuality(_ score: Double, predicted: Double?) {
        let mean = meanQuality.count == 0 ? StepEstimate.priorQuality : meanQuality.value
        qualityAccuracy.add(error: abs(score - (predicted ?? StepEstimate.priorQuality)), baseline: abs(score - mean))
        meanQuality.add(score, window: Accuracy.window)
    }

    /// After a drift the type's other agents keep only `certainty` observations, so that they are tried again.
    private mutating func observe(
        _ value: Double, _ signal: WritableKeyPath<TrackRecord, Rating>, of features: Features, threshold: Float,
        certainty: Float
    ) {
        let keys = FeatureKeys(features)
        let drift = records.update(keys.cell) { record in
            (record.taskType, record.agent) = (features.taskType, features.agent)
            return record[keyPath: signal].add(value, by: keys.user, threshold: threshold)
        }
        guard let drift else { return }
        drifts &+= 1
        records.updateAll { record in
            guard record.taskType == features.taskType, record.agent != features.agent else { return }
            record[keyPath: signal].limit(to: certainty, for: drift)
        }
    }

    // MARK: Storing

    /// Less than 1 MB, whatever was learned.
    public var encoded: [UInt8] {
        var (copy, archive) = (self, Archive())
        copy.archive(&archive)
        return archive.bytes
    }

    /// Nil for damaged bytes.
    public init?(encoded: [UInt8]) {
        var archive = Archive(reading: encoded)
        self.archive(&archive)
        guard !archive.isDamaged, archive.isAtEnd else { return nil }
    }

    private mutating func archive(_ archive: inout Archive) {
        var format = Self.format
        archive.field(&format)
        archive.require(format == Self.format)
        successModel.archive(&archive)
        durations.archive(&archive)
        costs.archive(&archive)
        records.archive(&archive)
        baseRate.archive(&archive)
        meanQuality.archive(&archive)
        demand.archive(&archive)
        successAccuracy.archive(&archive)
        qualityAccuracy.archive(&archive)
        calibration.archive(&archive)
        archive.field(&drifts)
    }
}
