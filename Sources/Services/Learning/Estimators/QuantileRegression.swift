import Glibc

/// Quantiles of a logarithmic quantity. A Kalman filter learns the mean as a piecewise linear function of the input size,
/// and adaptive conformal offsets keep the share of values below each quantile at its target.
struct QuantileRegression: Archived {
    /// Where the slope may change, relative to `Features.logSize`: at about 400 B, 3 KB, 20 KB, 160 KB and 1 MB.
    private static let hinges: [Double] = [-2, 0, 2, 4, 6]
    private static let size: Int = hinges.count + 6

    private(set) var count: Double = 0
    private(set) var largestInput: Double = 0
    private var largestValue: Double = 0
    private var weights: [Double] = Array(repeating: 0, count: size)
    /// The level and the slope over the size are the least certain at first.
    private var covariance: [Double] = (0..<size * size).map { $0 % (size + 1) > 0 ? 0 : $0 < 2 * size ? 0.5 : 0.05 }
    private var noise: Double = 0.25
    /// In standard deviations, for the median and the 90th percentile.
    private var offsets: [Double] = [0, 1.28]

    /// Holds the first `size` values inline. The other lanes stay zero.
    private typealias Vector = SIMD16<Double>

    private static func terms(_ features: Features) -> Vector {
        let size = features.logSize
        var terms = Vector.zero
        terms[0] = 1
        terms[1] = size / 2
        terms[2] = features.complexity * 2
        terms[3] = features.boundedLoad * 2
        terms[4] = log(features.planSteps)
        terms[5] = features.openBreakers
        for (place, hinge) in hinges.enumerated() { terms[6 + place] = max(0, size - hinge) }
        return terms
    }

    /// - Returns: `gain` is the covariance times the terms.
    private func project(_ terms: Vector) -> (mean: Double, variance: Double, gain: Vector) {
        var (mean, variance, gain) = (0.0, noise, Vector.zero)
        for row in 0..<Self.size {
            var sum: Double = 0
            for column in 0..<Self.size {
                let term: Double = terms[column]
                sum += covariance[row * Self.size + column] * term
            }
            gain[row] = sum
            mean += weights[row] * terms[row]
            variance += gain[row] * terms[row]
        }
        return (mean, max(variance, noise), gain)
    }

    func predict(_ features: Features) -> Quantiles {
        // What has always been free has no spread.
        guard largestValue > 0 else { return .zero }
        let (mean, variance, _) = project(Self.terms(features))
        let deviation = variance.squareRoot()
        return Quantiles(p50: mean + offsets[0] * deviation, p90: mean + max(offsets[0], offsets[1]) * deviation)
    }

    mutating func learn(_ features: Features, _ value: Double) {
        if count == 0 { weights[0] = value }
        count += 1
        (largestInput, largestValue) = (max(largestInput, features.inputBytes), max(largestValue, value))
        let (mean, variance, gain) = project(Self.terms(features))
        let deviation = variance.squareRoot()
        // One stalled step must not move the mean far.
        let score = min(max((value - mean) / deviation, -3), 3)
        for row in 0..<Self.size {
            weights[row] += gain[row] * score / deviation
            for column in 0..<Self.size { covariance[row * Self.size + column] -= gain[row] * gain[column] / variance }
            // Agents and machines change: the filter never becomes certain, least of all about the level.
            if covariance[row * (Self.size + 1)] < 1 {
                covariance[row * (Self.size + 1)] += noise * (row == 0 ? 3e-4 : 1e-6)
            }
        }
        noise = min(max(noise * (1 + (score * score - 1) / min(count + 4, 50)), 1e-4), 25)
        offsets[0] = min(max(offsets[0] + 0.02 * (value - mean > offsets[0] * deviation ? 0.5 : -0.5), -1), 1)
        offsets[1] = min(max(offsets[1] + 0.05 * (value - mean > offsets[1] * deviation ? 0.9 : -0.1), 0), 6)
    }

    mutating func archive(_ archive: inout Archive) {
        archive.field(&count)
        archive.field(&largestInput)
        archive.field(&largestValue)
        archive.fixed(&weights)
        archive.fixed(&covariance)
        archive.field(&noise)
        archive.fixed(&offsets)
        archive.require(noise > 0)
    }
}
