import AnalysisKit
import TextEncoding

/// The units in which programs write durations.
enum DurationUnit: String, CaseIterable, Sendable {
    case seconds = "s"
    case milliseconds = "ms"
    case microseconds = "us"
    case nanoseconds = "ns"

    var inMilliseconds: Double {
        switch self {
        case .seconds: 1_000
        case .milliseconds: 1
        case .microseconds: 1e-3
        case .nanoseconds: 1e-6
        }
    }

    /// As it stands behind a number or at the end of a field's name, in lower case.
    init?(suffix: String) {
        switch suffix {
        case "s", "sec", "secs", "second", "seconds": self = .seconds
        case "ms", "msec", "millis", "milliseconds": self = .milliseconds
        // The micro sign and the Greek letter look the same.
        case "us", "usec", "micros", "microseconds", "\u{B5}s", "\u{3BC}s": self = .microseconds
        case "ns", "nsec", "nanos", "nanoseconds": self = .nanoseconds
        default: return nil
        }
    }
}

/// A duration as a log has it.
struct LoggedDuration: Sendable {
    var value: Double
    /// Nil where the log does not tell.
    var unit: DurationUnit?

    init?(_ value: Double, _ unit: DurationUnit? = nil) {
        // Nothing that is asked for and answered takes longer than this, in any unit.
        guard value.isFinite, (0..<1e15).contains(value) else { return nil }
        self.value = value
        self.unit = unit
    }

    /// `0.123`, `85ms`, `1.2 s`, `850µs`.
    init?(_ text: some StringProtocol) {
        let digits = text.utf8.prefix { Ascii.isDigit($0) || $0 == 46 }
        guard let value = Double(String(decoding: digits, as: UTF8.self)) else { return nil }
        let suffix = String(decoding: text.utf8.dropFirst(digits.count), as: UTF8.self).trimmed
        let unit = DurationUnit(suffix: suffix)
        guard suffix.isEmpty || unit != nil else { return nil }
        self.init(value, unit)
    }

    /// The unit of numbers that have none, by what is plausible for requests.
    ///
    /// nginx writes seconds with a fraction, Apache's `%D` whole microseconds and its `%T` whole seconds; in JSON, whole numbers
    /// are milliseconds or, if enormous, nanoseconds.
    /// - Parameter values: not empty.
    static func unit(of values: [Double], inJSON: Bool) -> DurationUnit {
        let sorted = values.sorted()
        let (median, greatest) = (Statistics.median(sorted), sorted[sorted.count - 1])
        let hasFraction = values.contains { $0 != $0.rounded() }
        if inJSON {
            if hasFraction { return median < 1 && greatest < 60 ? .seconds : .milliseconds }
            return median >= 100_000 ? .nanoseconds : .milliseconds
        }
        return hasFraction || greatest <= 60 ? .seconds : .microseconds
    }
}

/// Durations of many requests, in milliseconds.
struct LatencyQuantiles: Sendable {
    let count: Int
    let median: Double
    let p95: Double
    let p99: Double
    let greatest: Double
    let sum: Double

    /// Nil without a duration.
    init?(_ durations: [Double]) {
        let sorted = durations.sorted()
        guard let last = sorted.last else { return nil }
        count = sorted.count
        median = Statistics.median(sorted)
        p95 = Statistics.quantile(0.95, of: sorted)
        p99 = Statistics.quantile(0.99, of: sorted)
        greatest = last
        sum = sorted.reduce(0, +)
    }

    /// `0.42`, `12.3`, `1,234`: three digits say all that a latency has to say.
    static func text(_ milliseconds: Double) -> String {
        guard milliseconds.isFinite, milliseconds < 1e15 else { return "–" }
        if milliseconds >= 100 { return Grouped.count(Int(milliseconds.rounded())) }
        return "\(Significant.rounded(milliseconds, milliseconds >= 10 ? 1 : 2))"
    }
}
