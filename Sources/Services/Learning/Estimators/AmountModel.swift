import Glibc

/// Quantiles of a positive amount such as a duration: one regression per agent and provider, shifted for each task type.
struct AmountModel: Sendable {
    /// The smallest amount that matters. Amounts are modelled as log(1 + amount / unit).
    private let unit: Double
    private var regressions = BoundedTable<QuantileRegression>(capacity: 128)
    private var shifts = BoundedTable<RunningMean>(capacity: 512)
    /// The baseline: each task type's mean.
    private var typeMeans = BoundedTable<RunningMean>(capacity: 256)
    private(set) var accuracy = Accuracy()
    private(set) var coverage = RunningMean()

    init(unit: Double) { self.unit = unit }

    /// Nil without history.
    func predict(_ features: Features, _ keys: FeatureKeys) -> (
        quantiles: Quantiles, samples: Double, largestInput: Double
    )? {
        guard let regression = regressions[keys.runner] else { return nil }
        let shift = shifts[FeatureKeys.cross(keys.type, keys.runner)]?.value ?? 0
        let quantiles = regression.predict(features).map { expm1(min(max($0 + shift, 0), 30)) * unit }
        return (quantiles, regression.count, regression.largestInput)
    }

    mutating func learn(_ features: Features, _ keys: FeatureKeys, _ amount: Double) {
        let value = log1p(amount / unit)
        let shiftKey = FeatureKeys.cross(keys.type, keys.runner)
        let shift = shifts[shiftKey]?.value ?? 0
        if let predicted = regressions[keys.runner]?.predict(features) {
            let residual = value - shift - predicted.p50
            accuracy.add(error: abs(residual), baseline: abs(value - (typeMeans[keys.type]?.value ?? value)))
            coverage.add(value <= max(predicted.p90 + shift, 0) ? 1 : 0, window: Accuracy.window)
            // The regression learns the first examples' level by itself.
            shifts.update(shiftKey) {
                $0.add(shift + min(max(residual, -1), 1) * ($0.count + 1) / ($0.count + 5), window: 50)
            }
        }
        regressions.update(keys.runner) { $0.learn(features, value - shift) }
        typeMeans.update(keys.type) { $0.add(value, window: Accuracy.window) }
    }

    mutating func archive(_ archive: inout Archive) {
        regressions.archive(&archive)
        shifts.archive(&archive)
        typeMeans.archive(&archive)
        accuracy.archive(&archive)
        coverage.archive(&archive)
    }
}
