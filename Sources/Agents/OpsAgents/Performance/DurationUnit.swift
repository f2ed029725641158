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

    /// A number with an optional unit, as in a log's field: `0.123`, `85ms`, `1m2.5s`. Nginx's lists of upstream times
    /// (`0.1, 0.2 : 0.3`) are added up.
    init?(field text: Bytes) {
        var index = text.at(0) == "+" ? 1 : 0
        guard var value = NumberText.unsigned(text, at: &index) else { return nil }
        while text.has(", ", at: index) || text.has(" : ", at: index) {
            index += text[index] == "," ? 2 : 3
            if text.at(index) == "-" { index += 1 } else { value += NumberText.unsigned(text, at: &index) ?? 0 }
        }
        if text.at(index) == "m", Ascii.isDigit(text.at(index + 1)) {
            index += 1
            value = 60 * value + (NumberText.unsigned(text, at: &index) ?? 0)
        }
        guard index < text.count else {
            self.init(value)
            return
        }
        let suffix = text.part(from: index).withoutSpaces
        guard let unit = suffix.equals("ms") ? .milliseconds : DurationUnit(suffix: suffix.text) else { return nil }
        self.init(value, unit)
    }

    /// The unit of a duration field that states none, by what is plausible for requests.
    ///
    /// nginx writes seconds with a fraction, and Apache's `%D` whole microseconds. In structured logs, whole numbers are
    /// milliseconds or, if enormous, nanoseconds.
    /// - Parameter values: not empty.
    static func unit(of values: [Double], isStructured: Bool) -> DurationUnit {
        let sorted = values.sorted()
        let (median, greatest) = (Statistics.median(sorted), sorted[sorted.count - 1])
        let hasFraction = values.contains { $0 != $0.rounded() }
        if isStructured {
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
    init?(_ durations: consuming [Double]) {
        guard let last = durations.max() else { return nil }
        var values = consume durations
        count = values.count
        sum = values.reduce(0, +)
        greatest = last
        let quantiles = Statistics.quantiles([0.5, 0.95, 0.99], of: &values)
        (median, p95, p99) = (quantiles[0], quantiles[1], quantiles[2])
    }

    /// `0.42`, `12.3`, `1,234`: three digits say all that a latency has to say.
    static func text(_ milliseconds: Double) -> String {
        guard milliseconds.isFinite, milliseconds < 1e15 else { return "–" }
        if milliseconds >= 100 { return Grouped.count(Int(milliseconds.rounded())) }
        return "\(Significant.rounded(milliseconds, milliseconds >= 10 ? 1 : 2))"
    }
}
