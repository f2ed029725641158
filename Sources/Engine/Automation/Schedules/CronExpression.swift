/// A five-field cron expression in a time zone.
///
/// As in Vixie cron, a day matches if either of two restricted day fields does. Across a change of daylight saving time,
/// an expression with fixed hours fires once: in the first of two repeated hours, and an hour later for a skipped one.
/// An expression for every hour follows the clock.
struct CronExpression: Sendable {
    struct Fault: Error {
        var message: String
    }

    /// One weekday of the month: `mon#2` is the second Monday, and `5L` the last Friday.
    private struct Occurrence {
        let weekday: Int
        /// Nil for the last one.
        let ordinal: Int?

        init?(_ item: Substring) {
            let name = item.prefix { $0 != "#" && $0 != "l" }
            let suffix = String(item.dropFirst(name.count))
            guard let number = CronExpression.dayNames.firstIndex(of: String(name)) ?? Int(name),
                (0...7).contains(number), ["l", "#1", "#2", "#3", "#4", "#5"].contains(suffix)
            else { return nil }
            weekday = number % 7
            ordinal = Int(suffix.dropFirst())
        }

        func matches(_ date: CalendarDay) -> Bool {
            guard date.weekday == weekday else { return false }
            guard let ordinal else { return date.day + 7 > date.daysInMonth }
            return (date.day + 6) / 7 == ordinal
        }
    }

    private static let macros: [String: String] = [
        "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
        "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
    ]
    private static let monthNames: [String] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]
    private static let dayNames: [String] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
    private static let day = CalendarDay.seconds
    /// The longest gap between two 29ths of February.
    private static let searchedDays: Int64 = 8 * 366

    private let minutes: [Int]
    private let hours: [Int]
    private let days: Set<Int>
    private let hasLastDay: Bool
    private let months: Set<Int>
    private let weekdays: Set<Int>
    private let occurrences: [Occurrence]
    private let needsBothDays: Bool
    private let zone: ZoneRules

    init(_ text: String, in zone: ZoneRules) throws(Fault) {
        let fields = (Self.macros[text.lowercased()] ?? text.lowercased()).split(whereSeparator: \.isWhitespace)
        guard fields.count == 5 else {
            throw Fault(
                message:
                    "must have five fields (minute, hour, day of month, month, day of week), or be a macro such as @daily"
            )
        }
        let items = fields.map { $0.split(separator: ",", omittingEmptySubsequences: false) }
        minutes = try Self.values(items[0], "minute", 0...59).sorted()
        hours = try Self.values(items[1], "hour", 0...23).sorted()
        days = try Self.values(items[2].filter { $0 != "l" }, "day of month", 1...31)
        hasLastDay = items[2].contains("l")
        months = try Self.values(items[3], "month", 1...12, names: Self.monthNames)
        occurrences = items[4].compactMap(Occurrence.init)
        let everyWeek = items[4].filter { Occurrence($0) == nil }
        weekdays = Set(try Self.values(everyWeek, "day of week", 0...7, names: Self.dayNames).map { $0 % 7 })
        needsBothDays = [fields[2], fields[4]].contains { $0.hasPrefix("*") || $0 == "?" }
        self.zone = zone
    }

    private static func values(
        _ items: [Substring], _ title: String, _ range: ClosedRange<Int>, names: [String] = []
    ) throws(Fault) -> Set<Int> {
        func number(_ text: Substring) -> Int? {
            (names.firstIndex(of: String(text)).map { $0 + range.lowerBound } ?? Int(text)).flatMap {
                range.contains($0) ? $0 : nil
            }
        }
        var values: Set<Int> = []
        for item in items {
            let parts = item.split(separator: "/", omittingEmptySubsequences: false)
            let ends = parts[0].split(separator: "-", omittingEmptySubsequences: false)
            let isAll = parts[0] == "*" || parts[0] == "?"
            let first = isAll ? range.lowerBound : number(ends[0])
            var last = isAll || ends.count == 1 && parts.count == 2 ? range.upperBound : number(ends[ends.count - 1])
            // `mon-sun` and `5-0` end on Sunday.
            if names == dayNames, ends.count == 2, last == 0, first != 0 { last = 7 }
            guard parts.count <= 2, ends.count <= 2, let first, let last, first <= last,
                let step = parts.count == 2 ? Int(parts[1]) : 1, (1...range.count).contains(step)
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
        let date = CalendarDay(day)
        let isDay = days.contains(date.day) || hasLastDay && date.day == date.daysInMonth
        let isWeekday = weekdays.contains(date.weekday) || occurrences.contains { $0.matches(date) }
        return months.contains(date.month) && (needsBothDays ? isDay && isWeekday : isDay || isWeekday)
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

    private func offset(at time: Int64) -> Int64 { zone.offset(at: time) }
}
