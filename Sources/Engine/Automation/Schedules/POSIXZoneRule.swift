/// The `TZ` string at the end of a zoneinfo file, such as `CET-1CEST,M3.5.0,M10.5.0/3`.
struct POSIXZoneRule: Sendable {
    /// A yearly change, `Mmonth.week.weekday[/time]`. Week 5 is the last one.
    private struct Change {
        let month: Int
        let week: Int
        let weekday: Int
        let seconds: Int64

        init?(_ text: Substring) {
            let parts = text.dropFirst().split(separator: "/")
            let numbers = (parts.first ?? "").split(separator: ".").compactMap { Int($0) }
            guard text.hasPrefix("M"), numbers.count == 3, (1...12).contains(numbers[0]), (1...5).contains(numbers[1]),
                (0...6).contains(numbers[2]), let time = POSIXZoneRule.seconds(parts.count > 1 ? parts[1] : "2")
            else { return nil }
            month = numbers[0]
            week = numbers[1]
            weekday = numbers[2]
            seconds = time
        }

        /// In seconds since 1970 by the local clock.
        func localTime(in year: Int) -> Int64 {
            let first = CalendarDay(year: year, month: month)
            var days = (weekday - first.weekday + 7) % 7 + 7 * (week - 1)
            if days >= first.daysInMonth { days -= 7 }
            return (first.number + Int64(days)) * CalendarDay.seconds + seconds
        }
    }

    private let standard: Int64
    private var daylight: (offset: Int64, start: Change, end: Change)?

    init?(_ text: String) {
        let parts = text.split(separator: ",")
        var rest = parts.first ?? ""
        guard let offset = Self.takeOffset(from: &rest) else { return nil }
        standard = offset
        guard !rest.isEmpty else { return }
        guard parts.count == 3, let start = Change(parts[1]), let end = Change(parts[2]) else { return nil }
        daylight = (Self.takeOffset(from: &rest) ?? offset + 3_600, start, end)
    }

    func offset(at time: Int64) -> Int64 {
        guard let daylight else { return standard }
        let year = CalendarDay((time + standard) / CalendarDay.seconds).year
        let start = daylight.start.localTime(in: year) - standard
        let end = daylight.end.localTime(in: year) - daylight.offset
        let isDaylight = start < end ? (start..<end).contains(time) : !(end..<start).contains(time)
        return isDaylight ? daylight.offset : standard
    }

    /// Consumes a name and its offset, which POSIX counts westwards.
    private static func takeOffset(from text: inout Substring) -> Int64? {
        text = text.hasPrefix("<") ? text.drop { $0 != ">" }.dropFirst() : text.drop(while: \.isLetter)
        let offset = text.prefix { $0.isNumber || "+-:".contains($0) }
        text = text.dropFirst(offset.count)
        return seconds(offset).map { -$0 }
    }

    /// Parses `[+-]hours[:minutes[:seconds]]`.
    private static func seconds(_ text: Substring) -> Int64? {
        guard !text.isEmpty else { return nil }
        var total: Int64 = 0
        for (part, unit) in zip(text.split(separator: ":"), [3_600, 60, 1] as [Int64]) {
            guard let number = Int16(part) else { return nil }
            total += Int64(number.magnitude) * unit
        }
        return text.hasPrefix("-") ? -total : total
    }
}
