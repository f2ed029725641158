// Telephone numbers: digits in groups, as people write them.
extension PIIScanner {
    private struct Groups {
        /// Of each group a hexadecimal digit, the last one lowest: `0x334` is 555-123-4567.
        var shape = 0
        var digits = 0
        var end = 0
        /// What stands between the groups, if it is the same everywhere.
        var sign: UInt8?
    }

    /// The longest that E.164 allows.
    private static let mostDigits = 15
    private static let fewestDigits = 7

    /// - Parameter context: `phone` where the words before say that it is one; without them only forms that nothing
    ///   else has are taken.
    func phone(_ start: Int, context: KnownWord?) -> Step? {
        var first = start
        let isInternational = passed(start - 1) == UInt8(ascii: "+")
        if isInternational { first -= 1 }
        let hasParenthesis = passed(first - 1) == UInt8(ascii: "(")
        if hasParenthesis { first -= 1 }
        // `UTC+0100`, `1e+10`, `f(555)`
        guard !wasAny(first - 1, of: .alphanumeric), let groups = groups(start, isInternational: isInternational) else {
            return nil
        }
        func found(_ score: Double) -> Step { Step(.phone, first, groups.end, score: score) }
        if isInternational {
            return groups.digits >= 8 && self[start] != UInt8(ascii: "0") ? found(0.8) : nil
        }
        if context == .phone { return groups.digits >= Self.fewestDigits ? found(0.7) : nil }
        // Eastern Asia: 090-1234-5678
        if groups.shape == 0x344, self[start] == UInt8(ascii: "0"), groups.sign == UInt8(ascii: "-") {
            return found(0.6)
        }
        // North America: 555-123-4567, 555.123.4567, (555) 123-4567, 1-555-123-4567
        let area = groups.shape == 0x1334 ? start + 2 : start
        guard groups.shape == 0x334 || (groups.shape == 0x1334 && self[start] == UInt8(ascii: "1")),
            self[area] >= UInt8(ascii: "2")
        else { return nil }
        let isPlain = groups.sign == UInt8(ascii: "-") || groups.sign == UInt8(ascii: ".")
        return isPlain || hasParenthesis ? found(0.6) : nil
    }

    private func groups(_ start: Int, isInternational: Bool) -> Groups? {
        var groups = Groups()
        var place = start
        while true {
            let end = end(of: .digit, from: place, limit: Self.mostDigits + 1)
            let count = end - place
            // What follows a whole number is another one.
            if groups.digits >= Self.fewestDigits, groups.digits + count > Self.mostDigits - 2 { break }
            guard groups.digits + count <= Self.mostDigits else { return nil }
            groups.shape = groups.shape << 4 | count
            groups.digits += count
            groups.end = end
            if groups.shape == 0x334 || groups.shape == 0x1334, !isInternational || groups.digits == 11 { break }
            guard let next = nextGroup(behind: end) else { break }
            groups.sign = groups.digits == count || groups.sign == next.sign ? next.sign : 0
            place = next.start
        }
        let next = self[groups.end]
        let isCut = isAny(groups.end, of: .alphanumeric) || next == UInt8(ascii: "@") || next == UInt8(ascii: "_")
        let isLonger = next == UInt8(ascii: "-") && isAny(groups.end + 1, of: .alphanumeric)
        return isCut || isLonger ? nil : groups
    }

    /// Where the digits go on behind a sign or two, and the sign if it is one.
    func nextGroup(behind end: Int) -> (start: Int, sign: UInt8)? {
        var (next, sign, count) = (end, UInt8(0), 0)
        while count < 3, let found = groupSign(at: next) {
            (next, sign, count) = (found.end, count == 0 ? found.sign : 0, count + 1)
        }
        return count > 0 && isAny(next, of: .digit) ? (start: next, sign: sign) : nil
    }

    /// A sign between groups of digits, and its end.
    ///
    /// Web pages and letters have bank accounts and cards with spaces and hyphens at which no line breaks, of two or
    /// three bytes: they count as the plain ones.
    func groupSign(at place: Int) -> (sign: UInt8, end: Int)? {
        let byte = self[place]
        switch byte {
        case UInt8(ascii: " "), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "/"), UInt8(ascii: "("),
            UInt8(ascii: ")"):
            return (byte, place + 1)
        case 0xC2:
            // U+00A0
            return self[place + 1] == 0xA0 ? (sign: UInt8(ascii: " "), end: place + 2) : nil
        case 0xE2 where self[place + 1] == 0x80:
            switch self[place + 2] {
            // U+2007, U+2009, U+202F
            case 0x87, 0x89, 0xAF: return (UInt8(ascii: " "), place + 3)
            // U+2010, U+2011
            case 0x90, 0x91: return (UInt8(ascii: "-"), place + 3)
            default: return nil
            }
        default: return nil
        }
    }

    /// The end of the sign that begins there, if it is this one.
    func behind(_ sign: UInt8, at place: Int) -> Int? {
        groupSign(at: place).flatMap { $0.sign == sign ? $0.end : nil }
    }
}
