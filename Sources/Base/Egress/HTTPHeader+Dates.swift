public import FoundationEssentials
import Glibc

extension [HTTPHeader] {
    /// The response's own `Date`, or else `now`.
    public func serverTime(now: Date) -> Date { self["date"].flatMap { HTTPDate.parse($0, now: now) } ?? now }

    /// The header `Retry-After`, which the caller must bound. A date is compared with the server's time, so that a wrong
    /// clock on either side does no harm.
    public func retryAfterSeconds(now: Date) -> Double? {
        guard let value = self["retry-after"] else { return nil }
        return Double(value) ?? HTTPDate.parse(value, now: now)?.timeIntervalSince(serverTime(now: now))
    }
}

private enum HTTPDate {
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    /// The three forms that recipients must read (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`,
    /// `Sunday, 06-Nov-94 08:49:37 GMT` and `Sun Nov  6 08:49:37 1994`.
    static func parse(_ text: String, now: Date) -> Date? {
        var parts = text.split { " ,:-".contains($0) }.map(String.init)
        if parts.count == 7 { parts = [parts[0], parts[2], parts[1], parts[6], parts[3], parts[4], parts[5], "GMT"] }
        guard parts.count == 8, parts[7] == "GMT", let month = months.firstIndex(of: parts[2]) else { return nil }
        var numbers = [parts[1], parts[3], parts[4], parts[5], parts[6]].compactMap { Int32($0) }
        guard numbers.count == 5 else { return nil }
        if parts[3].utf8.count == 2 { numbers[1] = fullYear(numbers[1], now: now) }
        guard (1970...9999).contains(numbers[1]) else { return nil }
        var time = tm()
        time.tm_mday = numbers[0]
        time.tm_mon = Int32(month)
        time.tm_year = numbers[1] - 1900
        time.tm_hour = numbers[2]
        time.tm_min = numbers[3]
        time.tm_sec = numbers[4]
        return Date(timeIntervalSince1970: Double(timegm(&time)))
    }

    /// A year of two digits is never more than 50 years ahead.
    private static func fullYear(_ digits: Int32, now: Date) -> Int32 {
        var seconds = time_t(now.timeIntervalSince1970)
        var today = tm()
        gmtime_r(&seconds, &today)
        let year = 2000 + digits
        return year > today.tm_year + 1900 + 50 ? year - 100 : year
    }
}
