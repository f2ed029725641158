import AnalysisKit
import Glibc

/// Points in time as logs write them, in seconds since 1970.
public enum LogMoment {
    /// `2026-12-18 10:42:07.123` at the beginning, with a `T`, a fraction and an offset or without. Names of zones count as UTC.
    public static func iso(_ bytes: ArraySlice<UInt8>) -> Double? {
        let head = bytes.prefix(19)
        guard head.count == 19, head.dropFirst(4).first == 45 else { return nil }
        let fields = head.split(whereSeparator: { !Ascii.isDigit($0) })
        guard fields.count == 6, let year = number(fields[0]), let month = number(fields[1]),
            let day = number(fields[2]),
            let hour = number(fields[3]), let minute = number(fields[4]), let second = number(fields[5])
        else { return nil }
        var rest = bytes.dropFirst(19)
        var fraction = 0.0
        if rest.first == 46 || rest.first == 44 {
            let digits = rest.dropFirst().prefix(while: Ascii.isDigit)
            fraction = Double("0." + String(decoding: digits, as: UTF8.self)) ?? 0
            rest = rest.dropFirst(1 + digits.count)
        }
        return seconds(year, month, day, hour, minute, second) + fraction - offset(rest)
    }

    /// A number since 1970 in seconds, milliseconds, microseconds or nanoseconds, as its size tells.
    static func epoch(_ value: Double) -> Double? {
        switch value {
        case 1e8..<1e11: value
        case 1e11..<1e14: value / 1e3
        case 1e14..<1e17: value / 1e6
        case 1e17..<1e20: value / 1e9
        default: nil
        }
    }

    /// `12-18 10:42:07`.
    static func text(_ seconds: Double) -> String {
        guard let whole = Int64(exactly: seconds.rounded()) else { return "–" }
        let ofDay = ((whole % 86_400) + 86_400) % 86_400
        let time = [ofDay / 3_600, ofDay / 60 % 60, ofDay % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "\(Day.text(whole).dropFirst(5)) \(time.joined(separator: ":"))"
    }

    private static func seconds(
        _ year: Int32, _ month: Int32, _ day: Int32, _ hour: Int32, _ minute: Int32, _ second: Int32
    ) -> Double {
        var parts = tm()
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (year - 1_900, month - 1, day)
        (parts.tm_hour, parts.tm_min, parts.tm_sec) = (hour, minute, second)
        return Double(timegm(&parts))
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> Int32? {
        guard (1...4).contains(digits.count), digits.allSatisfy(Ascii.isDigit) else { return nil }
        return digits.reduce(0) { $0 * 10 + Int32($1 - 48) }
    }

    /// `+0100` or `+01:00`, in seconds; 0 for anything else.
    private static func offset(_ bytes: ArraySlice<UInt8>) -> Double {
        guard let sign = bytes.first, sign == 43 || sign == 45 else { return 0 }
        let digits = bytes.dropFirst().prefix { Ascii.isDigit($0) || $0 == 58 }.filter(Ascii.isDigit)
        guard digits.count == 4, let hours = number(digits[..<2]), let minutes = number(digits[2...]) else { return 0 }
        return Double(hours * 3_600 + minutes * 60) * (sign == 45 ? -1 : 1)
    }
}
