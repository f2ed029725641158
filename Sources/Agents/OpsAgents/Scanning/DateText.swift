import AnalysisKit

/// Parses dates with an optional time and offset into seconds since 1970. A time without an offset counts as UTC.
struct DateText {
    private let text: Bytes
    private var index: Int = 0

    /// `2026-01-14T10:00:00Z`, `2026/1/14`, `2026-01`, `14.01.2026`, `1/14/26 3:05 PM`, `14-Jan-2026`,
    /// `Wed, 14 Jan 2026`, `January 14th, 2026`, `Jan 2026`, `14/Jan/2026:10:00:00 +0100`.
    /// - Returns: the value with the day first, and with the month first. They differ only for dates like `01/02/2026`.
    @inline(__always)
    static func parse(_ text: Bytes) -> Readings? {
        guard text.count >= 6, text.count <= 48 else { return nil }
        var parser = DateText(text: text)
        return parser.parse()
    }

    @_optimize(speed)
    private mutating func parse() -> Readings? {
        guard let days = Ascii.isDigit(text[0]) ? dateFromNumber() : dateFromName(),
            !days.first.isNaN || !days.second.isNaN, let seconds = index == text.count ? 0 : time()
        else { return nil }
        return Readings(first: days.first * 86_400 + seconds, second: days.second * 86_400 + seconds)
    }

    @_optimize(speed)
    private mutating func dateFromNumber() -> Readings? {
        let (first, firstLength) = number()
        let separator = next
        let isMark = separator == "-" || separator == "/" || separator == "."
        if firstLength == 4, isMark {
            index += 1
            let (month, length) = Ascii.isLetter(next) ? (monthName() ?? 0, 2) : number()
            if index == text.count, length == 2, separator == "-", (1_800...2_200).contains(first) {
                return Self.certain(first, month, 1)
            }
            guard length <= 2, skip(separator), case (let day, 1...2) = number() else { return nil }
            return Self.certain(first, month, day)
        }
        guard firstLength <= 2 else { return nil }
        guard isMark, Ascii.isDigit(text.at(index + 1)) else {
            skipOrdinal()
            skipSeparators()
            guard let month = monthName() else { return nil }
            skipSeparators()
            return year().map { Self.certain($0, month, first) }
        }
        index += 1
        guard case (let second, 1...2) = number(), skip(separator), let year = year() else { return nil }
        if separator == "." {
            // `1.2.10` is a version.
            return text.count >= 8 ? Self.certain(year, second, first) : nil
        }
        return Readings(first: Self.days(year, second, first), second: Self.days(year, first, second))
    }

    private mutating func dateFromName() -> Readings? {
        if name(among: "monday tuesday wednesday thursday friday saturday sunday ") != nil {
            skipSeparators()
            if Ascii.isDigit(next) { return dateFromNumber() }
        }
        guard let month = monthName() else { return nil }
        skipSeparators()
        let (day, length) = number()
        if length == 4, index == text.count { return Self.certain(day, month, 1) }
        skipOrdinal()
        skipSeparators()
        guard length <= 2, let year = year() else { return nil }
        return Self.certain(year, month, day)
    }

    @_optimize(speed)
    private mutating func time() -> Double? {
        guard next == "T" || next == " " || next == ":" || next == "," else { return nil }
        index += 1
        while next == " " || next == "-" { index += 1 }
        guard case (var hour, 1...2) = number(), skip(58), case (let minute, 2) = number() else { return nil }
        var seconds = 0.0
        if skip(58) {
            guard case (let whole, 2) = number(), whole <= 60 else { return nil }
            seconds = Double(whole)
            if skip(46) || skip(44) {
                var scale = 0.1
                while Ascii.isDigit(next) {
                    seconds += scale * Double(next &- 48)
                    scale *= 0.1
                    index += 1
                }
            }
        }
        if index < text.count, next != "Z" {
            if text.has("\u{202F}", at: index) { index += 3 } else { _ = skip(Ascii.space) }
            if text.at(index + 1) | 32 == "m", next | 32 == "a" || next | 32 == "p" {
                hour = hour % 12 + (next | 32 == "p" ? 12 : 0)
                index += 2
                _ = skip(Ascii.space)
            }
            if text.has("UTC", at: index) || text.has("GMT", at: index) { index += 3 }
        }
        guard hour <= 24, minute < 60, let offset = offset(), index == text.count else { return nil }
        return Double(hour * 3_600 + minute * 60 - offset) + seconds
    }

    private mutating func offset() -> Int? {
        if index == text.count || skip(90) { return 0 }
        let sign = next == "-" ? -1 : 1
        guard skip(43) || skip(45) else { return nil }
        let (value, length) = number()
        if length == 4 { return sign * (value / 100 * 3_600 + value % 100 * 60) }
        guard (1...2).contains(length) else { return nil }
        return sign * (value * 3_600 + (skip(58) ? number().value * 60 : 0))
    }

    @inline(__always)
    private var next: UInt8 { text.at(index) }

    @inline(__always)
    private mutating func skip(_ byte: UInt8) -> Bool {
        guard next == byte else { return false }
        index &+= 1
        return true
    }

    private mutating func skipSeparators() {
        while next == " " || (44...47).contains(next) { index += 1 }
    }

    private mutating func skipOrdinal() {
        let rest = text.part(from: index)
        if rest.has("st") || rest.has("nd") || rest.has("rd") || rest.has("th") { index += 2 }
    }

    @inline(__always)
    private mutating func number() -> (value: Int, length: Int) {
        var (value, length) = (0, 0)
        while length < 5, next &- 48 < 10 {
            value = value &* 10 &+ Int(next &- 48)
            length &+= 1
            index &+= 1
        }
        return (value, length)
    }

    /// Two digits are 1969 to 2068, as in POSIX.
    private mutating func year() -> Int? {
        let (value, length) = number()
        return length == 4 ? value : length == 2 ? value + (value < 69 ? 2_000 : 1_900) : nil
    }

    private mutating func monthName() -> Int? {
        name(among: "january february march april may june july august september october november december ")
    }

    /// The position, from 1, of the name of which the next word is at least the first three letters.
    private mutating func name(among list: StaticString) -> Int? {
        var length = 0
        while Ascii.isLetter(text.at(index &+ length)) { length &+= 1 }
        // Every date with a name also has a number, and most other words are rejected here.
        guard length >= 3, length <= 9, text.count &- index &- length >= 3 else { return nil }
        let names = Bytes(start: list.utf8Start, count: list.utf8CodeUnitCount)
        var (start, position) = (0, 1)
        while start < names.count {
            var matched = 0
            while matched < length, names[start &+ matched] == text[index &+ matched] | 32 { matched &+= 1 }
            if matched == length {
                index &+= length
                return position
            }
            while names[start] != Ascii.space { start &+= 1 }
            start &+= 1
            position &+= 1
        }
        return nil
    }

    @inline(__always)
    private static func certain(_ year: Int, _ month: Int, _ day: Int) -> Readings {
        let value = days(year, month, day)
        return Readings(first: value, second: value)
    }

    /// Days since 1970 in the Gregorian calendar; NaN for a day that does not exist.
    @_optimize(speed)
    private static func days(_ year: Int, _ month: Int, _ day: Int) -> Double {
        guard year >= 1, month >= 1, month <= 12, day >= 1 else { return .nan }
        if day > 28 {
            let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
            guard day <= (month == 2 ? (isLeap ? 29 : 28) : 30 + (month + month / 8) % 2) else { return .nan }
        }
        let (years, months) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
        return Double(365 * years + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 + day - 719_469)
    }
}
