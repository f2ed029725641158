import FoundationEssentials
import FoundationInternationalization

/// A five-field cron expression in a time zone.
///
/// As in Vixie cron, a day matches if either of two restricted day fields does. Across a change of daylight saving time,
/// an expression with fixed hours fires once: in the first of two repeated hours, and an hour later for a skipped one.
/// An expression for every hour follows the clock.
struct CronExpression: Sendable {
    struct Fault: Error {
        var message: String
    }

    private static let macros: [String: String] = [
        "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
        "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
    ]
    private static let monthNames: [String] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]
    private static let dayNames: [String] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
    private static let day: Int64 = 86_400
    /// The longest gap between two 29ths of February.
    private static let searchedDays: Int64 = 8 * 366

    private let minutes: [Int]
    private let hours: [Int]
    private let days: Set<Int>
    private let months: Set<Int>
    private let weekdays: Set<Int>
    private let needsBothDays: Bool
    private let zone: TimeZone

    /// An IANA name, in any case.
    static func zone(named name: String) -> TimeZone? {
        // The list is also what makes a static build link the time zone database. It lacks renamed zones such as
        // Asia/Kolkata.
        let known = TimeZone.knownTimeZoneIdentifiers.first { $0.lowercased() == name.lowercased() }
        let capitalized = zip("/" + name, name).map { "/_".contains($0) ? $1.uppercased() : $1.lowercased() }.joined()
        return TimeZone(identifier: known ?? name) ?? TimeZone(identifier: capitalized)
    }

    init(_ text: String, in zone: TimeZone) throws(Fault) {
        let fields = (Self.macros[text.lowercased()] ?? text.lowercased()).split(whereSeparator: \.isWhitespace)
        guard fields.count == 5 else {
            throw Fault(
                message:
                    "must have five fields (minute, hour, day of month, month, day of week), or be a macro such as @daily"
            )
        }
        minutes = try Self.values(fields[0], "minute", 0...59).sorted()
        hours = try Self.values(fields[1], "hour", 0...23).sorted()
        days = try Self.values(fields[2], "day of month", 1...31)
        months = try Self.values(fields[3], "month", 1...12, names: Self.monthNames)
        weekdays = Set(try Self.values(fields[4], "day of week", 0...7, names: Self.dayNames).map { $0 % 7 })
        needsBothDays = [fields[2], fields[4]].contains { $0.hasPrefix("*") || $0 == "?" }
        self.zone = zone
    }

    private static func values(
        _ field: Substring, _ title: String, _ range: ClosedRange<Int>, names: [String] = []
    ) throws(Fault) -> Set<Int> {
        func number(_ text: Substring) -> Int? {
            (names.firstIndex(of: String(text)).map { $0 + range.lowerBound } ?? Int(text)).flatMap {
                range.contains($0) ? $0 : nil
            }
        }
        var values: Set<Int> = []
        for item in field.split(separator: ",", omittingEmptySubsequences: false) {
            let parts = item.split(separator: "/", omittingEmptySubsequences: false)
            let ends = parts[0].split(separator: "-", omittingEmptySubsequences: false)
            let isAll = parts[0] == "*" || parts[0] == "?"
            let first = isAll ? range.lowerBound : number(ends[0])
            var last = isAll || ends.count == 1 && parts.count == 2 ? range.upperBound : number(ends[ends.count - 1])
            // `mon-sun` and `5-0` end on Sunday.
            if names == dayNames, ends.count == 2, last == 0, first != 0 { last = 7 }
            guard parts.count <= 2, ends.count <= 2, let first, let last, first <= last,
                let step = parts.count == 2 ? Int(parts[1]) : 1, (1...range.upperBound).contains(step)
            else {
                throw Fault(
                    message:
                        "\"\(item.prefix(40))\" is not a valid \(title): use \(range.lowerBound) to \(range.upperBound), *, a-b, lists and /step"
                )
            }
            values.formUnion(stride(from: first, through: last, by: step))
        }
        return values
    }

    /// The first instant after this one, in seconds since 1970; nil if there is none, as for 30 February.
    func next(after time: Int64) -> Int64? {
        let today = (time + offset(at: time)) / Self.day
        var best: Int64?
        // A change of offset can move an instant across midnight, so the neighbouring days count too.
        for day in today - 1...today + Self.searchedDays {
            if let best, day > (best + offset(at: best)) / Self.day + 1 { break }
            guard matches(day), let first = instants(on: day).lazy.filter({ $0 > time }).min() else { continue }
            best = min(first, best ?? first)
        }
        return best
    }

    private func matches(_ day: Int64) -> Bool {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        let date = calendar.dateComponents([.month, .day], from: Date(timeIntervalSince1970: Double(day * Self.day)))
        let (isDay, isWeekday) = (days.contains(date.day ?? 0), weekdays.contains(Int((day + 4) % 7)))
        return months.contains(date.month ?? 0) && (needsBothDays ? isDay && isWeekday : isDay || isWeekday)
    }

    private func instants(on day: Int64) -> [Int64] {
        let start = day * Self.day
        let (before, after) = (offset(at: start - Self.day), offset(at: start + 2 * Self.day))
        let times = hours.flatMap { hour in minutes.map { start + Int64(hour * 3_600 + $0 * 60) } }
        guard before != after else { return times.map { $0 - before } }
        return times.flatMap { local -> [Int64] in
            let valid = [before, after].filter { offset(at: local - $0) == $0 }.map { local - $0 }
            return hours.count == 24 ? valid : [valid.min() ?? local - before]
        }
    }

    private func offset(at time: Int64) -> Int64 {
        Int64(zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double(time))))
    }
}
