// Dates as people write them. Only one of birth is personal; the words before it tell.
extension PIIScanner {
    private static let years = 1900...2099

    /// The date that begins with a run of digits, or with the month before it.
    func date(_ start: Int, _ end: Int) -> Range<Int>? {
        switch end - start {
        case 8:
            isDate(value(start..<start + 4), value(start + 4..<start + 6), value(start + 6..<end)) ? start..<end : nil
        case 4: yearFirst(start, end)
        case 1, 2: dayFirst(start, end)
        default: nil
        }
    }

    /// `12th March 1985`
    func ordinalDate(_ start: Int, _ end: Int) -> Step? {
        let letters = (self[end - 2] | 32, self[end - 1] | 32)
        switch letters {
        case (UInt8(ascii: "s"), UInt8(ascii: "t")), (UInt8(ascii: "n"), UInt8(ascii: "d")),
            (UInt8(ascii: "r"), UInt8(ascii: "d")), (UInt8(ascii: "t"), UInt8(ascii: "h")):
            break
        default: return nil
        }
        let monthStart = matches(" of ", at: end) ? end + 4 : end + 1
        guard let whole = monthAndYear(monthStart) ?? month(before: start).flatMap({ _ in year(behind: end) }) else {
            return nil
        }
        let first = month(before: start) ?? start
        return context(before: first) == .birth ? Step(.dateOfBirth, first, whole, score: 0.7) : nil
    }

    /// `1985-03-12`
    private func yearFirst(_ start: Int, _ end: Int) -> Range<Int>? {
        let sign = self[end]
        guard isDateSign(sign), let month = part(end + 1), self[month] == sign, let day = part(month + 1),
            isDate(value(start..<end), value(end + 1..<month), value(month + 1..<day))
        else { return nil }
        return start..<day
    }

    /// `12.03.1985`, `3/12/85`, `12 March 1985`, `March 12, 1985`
    private func dayFirst(_ start: Int, _ end: Int) -> Range<Int>? {
        let sign = self[end]
        if isDateSign(sign), let second = part(end + 1), self[second] == sign {
            let whole = self.end(of: .digit, from: second + 1, limit: 5)
            let count = whole - second - 1
            guard count == 4 || count == 2 else { return nil }
            let (one, two) = (value(start..<end), value(end + 1..<second))
            let year = count == 4 ? value(second + 1..<whole) : 2000
            return isDate(year, one, two) || isDate(year, two, one) ? start..<whole : nil
        }
        let first = month(before: start)
        if let first, let whole = year(behind: end) { return first..<whole }
        // `12. März 1985`
        let monthStart = sign == UInt8(ascii: ".") ? end + 2 : end + 1
        guard self[monthStart - 1] == UInt8(ascii: " "), let whole = monthAndYear(monthStart) else { return nil }
        return start..<whole
    }

    private func monthAndYear(_ start: Int) -> Int? {
        guard isAny(start, of: .letter), let month = month(at: start) else { return nil }
        return year(behind: month)
    }

    /// The end of a year that follows after a space, a comma or a full stop.
    private func year(behind end: Int) -> Int? {
        var start = end
        if self[start] == UInt8(ascii: ",") || self[start] == UInt8(ascii: ".") { start += 1 }
        if self[start] == UInt8(ascii: " ") { start += 1 }
        guard start > end, self.end(of: .digit, from: start, limit: 5) == start + 4,
            Self.years.contains(value(start..<start + 4))
        else { return nil }
        return start + 4
    }

    /// The end of one or two digits.
    private func part(_ start: Int) -> Int? {
        let end = end(of: .digit, from: start, limit: 3)
        return (1...2).contains(end - start) ? end : nil
    }

    private func isDate(_ year: Int, _ month: Int, _ day: Int) -> Bool {
        Self.years.contains(year) && (1...12).contains(month) && (1...31).contains(day)
    }

    private func isDateSign(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "-") || byte == UInt8(ascii: "/") || byte == UInt8(ascii: ".")
    }
}
