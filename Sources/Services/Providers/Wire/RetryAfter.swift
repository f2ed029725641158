public import Egress
import FoundationEssentials

/// How long a provider asks to be left alone, in the forms that they use.
public enum RetryAfter {
    /// The same for a server that is no provider, from its headers alone.
    public static func parse(_ headers: [HTTPHeader]) -> Duration? {
        let limits = ProviderLimits()
        return parse(headers, VendorError([], keys: [], limits: limits), now: Date(), limits: limits)
    }

    /// `retry-after-ms` and `x-ms-retry-after-ms` in milliseconds, then `Retry-After` in seconds or as a date, then what
    /// the body says, then when the limits that are used up begin anew. A date is read against the response's own
    /// `Date`, so that a wrong clock on either side does no harm. Nil where nothing usable is said; never negative,
    /// never above the limit.
    static func parse(_ headers: [HTTPHeader], _ error: VendorError, now: Date, limits: ProviderLimits) -> Duration? {
        let clock = headers.serverTime(now: now)
        for name in ["retry-after-ms", "x-ms-retry-after-ms"] {
            if let value = headers[name], let milliseconds = Double(value) {
                return bounded(milliseconds / 1_000, limits)
            }
        }
        if let seconds = headers.retryAfterSeconds(now: now), let wait = bounded(seconds, limits) { return wait }
        if let value = headers["retry-after"], let wait = duration(value, limits) { return wait }
        return error.retryAfter.flatMap { duration($0, limits) } ?? reset(headers, limits, clock)
    }

    /// `x-ratelimit-reset-tokens: 2m59.56s` beside `x-ratelimit-remaining-tokens: 0`: the longest of those used up.
    private static func reset(_ headers: [HTTPHeader], _ limits: ProviderLimits, _ clock: Date) -> Duration? {
        let prefix = "x-ratelimit-reset"
        return headers.compactMap { header in
            let name = header.name.lowercased()
            guard name.hasPrefix(prefix), headers["x-ratelimit-remaining\(name.dropFirst(prefix.count))"] == "0" else {
                return nil
            }
            if let end = moment(header.value) { return bounded(end - clock.timeIntervalSince1970, limits) }
            return duration(header.value, limits)
        }.max()
    }

    /// Some say when instead of how long, in seconds since 1970, OpenRouter in milliseconds. No wait has as large a number.
    private static func moment(_ text: String) -> Double? {
        guard let number = Double(text), number > 1e9 else { return nil }
        return number > 1e12 ? number / 1_000 : number
    }

    /// Seconds as a plain number, or Go's form with units: `2m59.56s`, `350ms`.
    static func duration(_ text: String, _ limits: ProviderLimits) -> Duration? {
        if let seconds = Double(text) { return bounded(seconds, limits) }
        var rest = text[...]
        var seconds = 0.0
        while !rest.isEmpty {
            let number = rest.prefix { $0.isNumber || $0 == "." }
            rest = rest.dropFirst(number.count)
            let unit = rest.prefix { $0.isLetter }
            rest = rest.dropFirst(unit.count)
            guard let value = Double(number), let length = units[String(unit)] else { return nil }
            seconds += value * length
        }
        return text.isEmpty ? nil : bounded(seconds, limits)
    }

    private static let units = ["h": 3_600, "m": 60, "s": 1, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9]

    private static func bounded(_ seconds: Double, _ limits: ProviderLimits) -> Duration? {
        guard !seconds.isNaN else { return nil }
        let longest = Double(limits.longestRetryAfter.components.seconds)
        return .milliseconds(Int64((min(max(seconds, 0), longest) * 1_000).rounded()))
    }
}
