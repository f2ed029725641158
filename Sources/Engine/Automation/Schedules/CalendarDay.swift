import FoundationEssentials

/// A day of the Gregorian calendar, without a time zone.
struct CalendarDay {
    static let seconds: Int64 = 86_400

    private static let calendar: Calendar = {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        return calendar
    }()

    /// Days since 1970.
    let number: Int64
    let year: Int
    let month: Int
    let day: Int

    init(_ number: Int64) {
        let date = Date(timeIntervalSince1970: Double(number * Self.seconds))
        let components = Self.calendar.dateComponents([.year, .month, .day], from: date)
        self.number = number
        year = components.year ?? 0
        month = components.month ?? 0
        day = components.day ?? 0
    }

    /// The first day of a month.
    init(year: Int, month: Int) {
        let date = Self.calendar.date(from: DateComponents(year: year, month: month, day: 1))
        self.init(Int64(date?.timeIntervalSince1970 ?? 0) / Self.seconds)
    }

    /// Sunday is 0.
    var weekday: Int { Int((number + 4) % 7) }

    var daysInMonth: Int {
        guard month == 2 else { return [4, 6, 9, 11].contains(month) ? 30 : 31 }
        return year.isMultiple(of: year.isMultiple(of: 100) ? 400 : 4) ? 29 : 28
    }
}
