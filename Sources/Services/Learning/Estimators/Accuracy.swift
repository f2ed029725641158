/// A model's recent error beside a baseline's. Both predicted each example before learning from it.
public struct Accuracy: Archived {
    static let window: Double = 1_000

    private var errors = RunningMean()
    private var baselineErrors = RunningMean()

    public var samples: Int { Int(errors.count) }
    public var error: Double? { errors.count == 0 ? nil : errors.value }
    public var baseline: Double? { errors.count == 0 ? nil : baselineErrors.value }

    mutating func add(error: Double, baseline: Double) {
        errors.add(error, window: Self.window)
        baselineErrors.add(baseline, window: Self.window)
    }

    /// Only after enough examples, and by more than chance explains.
    func isWorseThanBaseline(by margin: Double) -> Bool {
        errors.count >= 200 && errors.value > baselineErrors.value * 1.05 + margin
    }

    mutating func archive(_ archive: inout Archive) {
        errors.archive(&archive)
        baselineErrors.archive(&archive)
    }
}

/// Predicted against observed success rates, in ten bins of the prediction.
public struct Calibration: Archived {
    public struct Bin: Sendable {
        public let predicted: Double
        public let observed: Double
        public let samples: Int
    }

    private var predicted: [RunningMean] = Array(repeating: RunningMean(), count: 10)
    private var observed: [RunningMean] = Array(repeating: RunningMean(), count: 10)

    /// Without the empty ones.
    public var bins: [Bin] {
        zip(predicted, observed).filter { $0.0.count > 0 }
            .map { Bin(predicted: $0.value, observed: $1.value, samples: Int($0.count)) }
    }

    mutating func add(_ probability: Double, outcome: Double) {
        let bin = min(Int(probability * 10), 9)
        predicted[bin].add(probability, window: Accuracy.window)
        observed[bin].add(outcome, window: Accuracy.window)
    }

    mutating func archive(_ archive: inout Archive) {
        for bin in predicted.indices {
            predicted[bin].archive(&archive)
            observed[bin].archive(&archive)
        }
    }
}
