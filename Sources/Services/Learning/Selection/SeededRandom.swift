import Glibc

/// SplitMix64, with the distributions that Thompson sampling needs.
public struct SeededRandom: RandomNumberGenerator, Sendable {
    private var state: UInt64

    public init(seed: UInt64) { state = seed }

    public mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ (value >> 27)) &* 0x94D0_49BB_1331_11EB
        return value ^ (value >> 31)
    }

    /// Above 0 and below 1.
    public mutating func uniform() -> Double { (Double(next() >> 12) + 0.5) * 0x1p-52 }

    /// By Marsaglia's polar method.
    public mutating func normal() -> Double {
        while true {
            let (x, y) = (2 * uniform() - 1, 2 * uniform() - 1)
            let square = x * x + y * y
            if square < 1 { return x * (-2 * log(square) / square).squareRoot() }
        }
    }

    /// The sum of four uniform values, scaled to variance 1: nearly normal, and much cheaper.
    mutating func roughNormal() -> Double {
        let bits = next()
        let sum = (bits & 0xFFFF) + (bits >> 16 & 0xFFFF) + (bits >> 32 & 0xFFFF) + (bits >> 48)
        return (Double(sum) / 65_535 - 2) * 3.0.squareRoot()
    }

    mutating func beta(_ counts: Counts) -> Double {
        let good = gamma(Double(counts.good))
        return good / max(good + gamma(Double(counts.bad)), .leastNormalMagnitude)
    }

    /// By Marsaglia and Tsang's method.
    private mutating func gamma(_ shape: Double) -> Double {
        guard shape >= 1 else { return gamma(shape + 1) * pow(uniform(), 1 / shape) }
        let base = shape - 1.0 / 3
        while true {
            let normal = normal()
            let root = 1 + normal / (9 * base).squareRoot()
            let cube = root * root * root
            if cube > 0, log(uniform()) < normal * normal / 2 + base * (1 - cube + log(cube)) { return base * cube }
        }
    }
}
