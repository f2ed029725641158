/// What tasks have used over time, by the time at which they arrived: four weeks of hours, and one hour of minutes.
public struct Demand: Archived {
    /// Tasks, seconds of slot time, tokens, and US dollars.
    typealias Usage = SIMD4<Float>

    /// Sums for consecutive periods, of which the newest are kept.
    struct Series: Sendable {
        private var sums: [Usage]
        private var newest: UInt32 = 0

        init(periods: Int) { sums = Array(repeating: .zero, count: periods) }

        var oldest: Int { Int(newest) - sums.count + 1 }

        subscript(period: Int) -> Usage {
            period >= 0 && period <= newest && period > Int(newest) - sums.count ? sums[period % sums.count] : .zero
        }

        mutating func add(_ usage: Usage, in period: Int) {
            if period > newest {
                for stale in max(Int(newest) + 1, period - sums.count + 1)...period { sums[stale % sums.count] = .zero }
                newest = UInt32(period)
            }
            if period > Int(newest) - sums.count { sums[period % sums.count] += usage }
        }

        /// Tolerates one period, which a small skew between two leaders can explain.
        mutating func forget(after period: Int) {
            guard Int(newest) > period + 1 else { return }
            for future in max(period + 1, Int(newest) - sums.count + 1)...Int(newest) {
                sums[future % sums.count] = .zero
            }
            newest = UInt32(period)
        }

        mutating func raise(to other: Series) {
            for period in max(0, Int(other.newest) - sums.count + 1)...Int(other.newest)
            where other[period].x > self[period].x {
                add(other[period] - self[period], in: period)
            }
        }

        mutating func archive(_ archive: inout Archive) {
            archive.field(&newest)
            for period in sums.indices { for index in 0..<4 { archive.field(&sums[period][index]) } }
        }
    }

    static let hoursKept: Int = 4 * 7 * 24

    private(set) var hours = Series(periods: hoursKept)
    private(set) var minutes = Series(periods: 60)
    /// The minute of the first arrival, since 1970.
    private(set) var firstMinute: UInt32 = .max

    /// - Parameters:
    ///   - arrival: of the task, in seconds since 1970.
    ///   - tasks: 1 for a task's first step, 0 for the others.
    public mutating func add(arrival: UInt64, tasks: Int, slotSeconds: Double, tokens: Double, costUSD: Double) {
        let minute = UInt32(clamping: arrival / 60)
        let usage = Usage(
            SIMD4(Double(tasks), slotSeconds, tokens, costUSD).clamped(
                lowerBound: .zero, upperBound: .init(repeating: 1e8)))
        firstMinute = min(firstMinute, minute)
        minutes.add(usage, in: Int(minute))
        hours.add(usage, in: Int(minute / 60))
    }

    /// Drops what a clock that was ahead has put after this time, in seconds since 1970. It would displace the present.
    public mutating func forget(after now: UInt64) {
        let minute = Int(UInt32(clamping: now / 60))
        minutes.forget(after: minute)
        let oldestHour = hours.oldest
        hours.forget(after: minute / 60)
        guard hours.oldest < oldestHour else { return }
        // The displaced hours are unknown, and must not count as hours without demand.
        firstMinute = UInt32(min(minute, max(Int(firstMinute), oldestHour * 60)))
    }

    /// Takes the other's periods where it has seen more tasks.
    public mutating func complete(from other: Demand) {
        hours.raise(to: other.hours)
        minutes.raise(to: other.minutes)
        firstMinute = min(firstMinute, other.firstMinute)
    }

    mutating func archive(_ archive: inout Archive) {
        hours.archive(&archive)
        minutes.archive(&archive)
        archive.field(&firstMinute)
    }
}
