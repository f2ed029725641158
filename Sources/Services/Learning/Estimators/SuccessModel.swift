import Glibc

/// The probability that a step succeeds: three online logistic regressions that forget at different rates, a learned mix
/// of their logits, and a calibration curve.
struct SuccessModel: Archived {
    static let prior: Double = 0.9

    /// One feature's weight in each regression.
    private struct Weight: Archived {
        var values = SIMD3<Float>()
        /// AdaGrad's sum.
        var squares: Float = 0

        mutating func archive(_ archive: inout Archive) {
            for index in 0..<3 { archive.field(&values[index]) }
            archive.field(&squares)
        }
    }

    private static let knots: Int = 11

    private var weights = BoundedTable<Weight>(capacity: 4_096)
    /// Of the three logits, then the intercept.
    private var mix: [Double] = [1.0 / 3, 1.0 / 3, 1.0 / 3, 0]
    /// Added to the logit, at evenly spaced probabilities.
    private var curve: [Double] = Array(repeating: 0, count: knots)

    private static func terms(_ features: Features, _ keys: FeatureKeys) -> [(key: UInt64, value: Float)] {
        let (complexity, load) = (Float(features.complexity - 0.4) * 2, Float(features.boundedLoad - 0.4) * 2)
        return [
            (0, 0.3), (keys.type, 0.2), (keys.agent, 1.5), (keys.cell, 1.5), (keys.user, 0.75), (keys.provider, 0.3),
            (1, complexity), (2, load), (3, Float(features.logSize) * 0.1),
            (4, Float(log(features.planSteps) - 1) * 0.2),
            (5, Float(features.openBreakers)), (6, Float(features.priority - 5) * 0.05),
            (FeatureKeys.cross(keys.agent, 1), complexity), (FeatureKeys.cross(keys.agent, 2), load * 0.35),
        ]
    }

    private struct Pass {
        var logits: SIMD3<Double>
        var mixed: Double
        var knot: Int
        /// The share of the next knot.
        var fraction: Double
        var probability: Double
    }

    private func pass(_ terms: [(key: UInt64, value: Float)]) -> Pass {
        let sums = terms.reduce(SIMD3<Float>()) { $0 + (weights[$1.key]?.values ?? .zero) * $1.value }
        let logits = (SIMD3<Double>(sums) + log(Self.prior / (1 - Self.prior)))
        let logit = mix[0] * logits.x + mix[1] * logits.y + mix[2] * logits.z + mix[3]
        let place = sigmoid(logit) * Double(Self.knots - 1)
        let knot = min(Int(place), Self.knots - 2)
        let fraction = place - Double(knot)
        let correction = curve[knot] * (1 - fraction) + curve[knot + 1] * fraction
        return Pass(
            logits: logits, mixed: sigmoid(logit), knot: knot, fraction: fraction,
            probability: sigmoid(logit + correction))
    }

    func predict(_ features: Features, _ keys: FeatureKeys) -> Double { pass(Self.terms(features, keys)).probability }

    mutating func learn(_ features: Features, _ keys: FeatureKeys, succeeded: Bool) {
        let terms = Self.terms(features, keys)
        let (pass, target) = (pass(terms), succeeded ? 1.0 : 0.0)
        let errors = SIMD3<Float>((0..<3).map { Float(target - sigmoid(pass.logits[$0])) })
        for (key, value) in terms where value != 0 {
            weights.update(key) { weight in
                let gradients = errors * value
                weight.squares += gradients.z * gradients.z
                weight.values += gradients * [0.012, 0.03, 0.2 * abs(value) / (weight.squares + 0.1).squareRoot()]
            }
        }
        for index in 0..<4 { mix[index] += 0.002 * (target - pass.mixed) * (index < 3 ? pass.logits[index] : 1) }
        let step = 0.01 * (target - pass.probability)
        curve[pass.knot] += step * (1 - pass.fraction)
        curve[pass.knot + 1] += step * pass.fraction
    }

    mutating func archive(_ archive: inout Archive) {
        weights.archive(&archive)
        archive.fixed(&mix)
        archive.fixed(&curve)
    }
}

/// Never exactly 0 or 1, and 0.5 for NaN.
private func sigmoid(_ logit: Double) -> Double { logit.isNaN ? 0.5 : 1 / (1 + exp(-min(max(logit, -12), 12))) }
