import Glibc

/// The demand that is expected in the coming minutes. The recent rate fades into the usual rate for each hour.
public struct Forecast: Sendable {
    /// An expected value with its 80 % interval.
    public struct Interval: Sendable, Equatable {
        public var expected: Double
        public var low: Double
        public var high: Double

        public func map(_ transform: (Double) -> Double) -> Interval {
            Interval(expected: transform(expected), low: transform(low), high: transform(high))
        }
    }

    /// The longest cycle that the history covers.
    public enum Pattern: String, Sendable, CaseIterable {
        case none, daily, weekly
    }

    /// A week.
    public static let longestHorizonMinutes: Int = 10_080
    private static let recentMinutes: Int = 10

    public let arrivals: Interval
    /// Busy slots at the peak.
    public let slots: Interval
    public let tokens: Interval
    public let costUSD: Interval
    /// The mean over the last day; 1 without history.
    public let slotSecondsPerTask: Double
    public let pattern: Pattern
    public let historyHours: Double

    /// - Parameter now: in seconds since 1970.
    public init(_ demand: Demand, now: UInt64, horizonMinutes: Int) {
        let minute = Int(now / 60)
        let history = History(demand: demand, hour: minute / 60)
        let age = max(0, minute - Int(demand.firstMinute))
        historyHours = min(Double(age) / 60, Double(Demand.hoursKept))
        pattern =
            history.usual(history.hour, period: 168) != nil
            ? .weekly : history.usual(history.hour, period: 24) != nil ? .daily : .none
        let day = (history.hour - 24...history.hour).reduce(Demand.Usage.zero) { $0 + demand.hours[$1] }
        slotSecondsPerTask = day.x > 0 ? Double(day.y / day.x) : 1
        let span = min(age, Self.recentMinutes)
        let seen = (minute - span...minute).reduce(Demand.Usage.zero) { $0 + demand.minutes[$1] }
        // A burst in the first minutes is not a rate.
        let recent = seen / max(5, Float(span) + Float(now % 60) / 60)
        let current = history.expected(history.hour).map { $0 / 60 } ?? recent
        var (total, peak, rate) = (Demand.Usage.zero, Float(0), current)
        for ahead in 0..<horizonMinutes {
            if (minute + ahead) % 60 == 0 { rate = history.expected((minute + ahead) / 60).map { $0 / 60 } ?? recent }
            // What exceeds or falls short of the usual rate now halves every half hour.
            let expected = pointwiseMax(rate + (recent - current) * exp2f(-Float(ahead) / 30), .zero)
            total += expected
            peak = max(peak, expected.y / 60)
        }
        // Arrivals vary like a Poisson process, and their rate as much as the pattern has missed it lately.
        // Without a pattern, little is known about a horizon that is longer than the history.
        let reach = pattern == .none ? min(1, 0.1 * Double(horizonMinutes) / Double(age + 1)) : 0
        let spread = 1.28 * (history.relativeVariance + reach + 1 / max(1, Double(total.x))).squareRoot()
        func interval(_ value: Float) -> Interval {
            Interval(
                expected: Double(value), low: Double(value) * max(0, 1 - spread), high: Double(value) * (1 + spread))
        }
        (arrivals, slots, tokens, costUSD) = (interval(total.x), interval(peak), interval(total.z), interval(total.w))
    }

    /// The complete hours before `hour`.
    private struct History {
        let demand: Demand
        let hour: Int

        private var first: Int { max(Int(demand.firstMinute) / 60 + 1, hour - Demand.hoursKept + 1) }

        /// The mean of up to seven earlier hours at the same place in the cycle.
        func usual(_ target: Int, period: Int) -> Demand.Usage? {
            let earlier = stride(from: target - period, through: first, by: -period).lazy.filter { $0 < hour }.prefix(7)
            let sums = Array(earlier.map { demand.hours[$0] })
            return sums.isEmpty ? nil : sums.reduce(.zero, +) / Float(sums.count)
        }

        func expected(_ target: Int) -> Demand.Usage? {
            usual(target, period: 168) ?? usual(target, period: 24) ?? usual(min(target, hour), period: 1)
        }

        /// Of the errors in the last week, beyond what chance explains. A quarter where too little is known.
        var relativeVariance: Double {
            var (errors, squares, count) = (Float(0), Float(0), 0)
            for past in stride(from: hour - 1, through: max(first, hour - 168), by: -1) {
                guard let expected = expected(past)?.x else { continue }
                let error = demand.hours[past].x - expected
                (errors, squares, count) = (errors + error * error - expected, squares + expected * expected, count + 1)
            }
            return count < 6 || squares == 0 ? 0.25 : Double(min(max(errors / squares, 0), 4))
        }
    }
}
