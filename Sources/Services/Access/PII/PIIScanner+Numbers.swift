// Numbers that stand by themselves: cards, telephones, dates of birth, social security numbers.
extension PIIScanner {
    /// - Parameter end: of the first run of digits.
    func number(_ start: Int, _ end: Int) -> Step {
        let count = end - start
        let next = self[end]
        if count <= 3, next == UInt8(ascii: "."), let step = ipv4(start, end) { return step }
        let sign = passed(start - 1)
        // The rest of something longer: decimals, a date, a part of an identifier.
        if isJoint(sign), wasAny(start - 2, of: .digit) { return Step(next: end) }
        if sign == UInt8(ascii: "+") || sign == UInt8(ascii: "("), let step = phone(start, context: nil) { return step }
        if let date = date(start, end), isOver(date.upperBound) || self[date.upperBound] == UInt8(ascii: "T") {
            if context(before: date.lowerBound) == .birth {
                return Step(.dateOfBirth, date.lowerBound, date.upperBound, score: 0.7)
            }
            // Eight digits may be anything else.
            if date.upperBound != end { return Step(next: date.upperBound) }
        }
        guard count >= 7 || nextGroup(behind: end) != nil else { return Step(next: end) }
        if let step = card(start, end) { return step }
        return socialSecurityNumber(start, end) ?? numberInContext(start, end) ?? Step(next: end)
    }

    /// What joins the parts of one number or identifier.
    private func isJoint(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".") }

    /// Whether what ends there is over, and not the first part of something longer.
    private func isOver(_ end: Int) -> Bool {
        let next = self[end]
        if next == UInt8(ascii: "@") || next == UInt8(ascii: "_") || isAny(end, of: .alphanumeric) { return false }
        return !isJoint(next) || !isAny(end + 1, of: .alphanumeric)
    }

    /// Where so many digits begin there, and no more: their end.
    private func digits(_ count: Int, at start: Int) -> Int? {
        end(of: .digit, from: start, limit: count + 1) == start + count ? start + count : nil
    }

    func value(_ range: Range<Int>) -> Int {
        range.reduce(0) { $0 * 10 + Int(self[$1] & 15) }
    }

    // MARK: Cards

    /// Whether a label such as `"id": `, `order_id=` or `'userIds': [` precedes. One in twenty 16-digit IDs passes the
    /// checks of a card number.
    private func isLabelledAsID(before start: Int) -> Bool {
        var text = bytes[max(0, start - Self.longestReachBytes)..<start]
        // Back over the earlier elements of an array, and over the separator.
        while let last = text.last, "0123456789,[ \n\"'\\:=".utf8.contains(last) { text.removeLast() }
        let label = String(decoding: text.suffix(32), as: UTF8.self).split { !$0.isLetter && $0 != "_" }.last ?? ""
        guard text.last.map({ Character(Unicode.Scalar($0)).isLetter }) == true, !label.lowercased().contains("card")
        else { return false }
        let name = label.hasSuffix("s") ? label.dropLast() : label
        return ["id", "ID", "Id"].contains(name)
            || ["_id", "_ID", "Id", "ID"].contains { name.hasSuffix($0) && ($0 != "ID" || name != name.uppercased()) }
    }

    private func card(_ start: Int, _ end: Int) -> Step? {
        var (whole, count) = (end, end - start)
        if count == 4, let second = groupSign(at: end) {
            guard let groups = cardGroups(at: second.end, second.sign) else { return nil }
            (whole, count) = groups
        }
        // Digits behind a full stop are decimals; a letter begins a sentence, or the end of a file's name.
        let isBeforeWord = self[whole] == UInt8(ascii: ".") && isAny(whole + 1, of: .letter)
        guard (13...19).contains(count), isBeforeWord || isOver(whole) else { return nil }
        guard whole != end || !isLabelledAsID(before: start) else { return nil }
        let issuer = value(start..<start + 4)
        guard Self.isIssued(issuer, digits: count) || (count != 16 && context(before: start) == .card) else {
            return nil
        }
        return isLuhn(start..<whole) ? Step(.creditCard, start, whole, score: 1) : nil
    }

    /// What follows the first four digits: 4-4-4-4, 4-6-5 or 4-6-4, with the same sign everywhere.
    private func cardGroups(at second: Int, _ sign: UInt8) -> (end: Int, digits: Int)? {
        if let end = digits(4, at: second), let third = behind(sign, at: end) {
            guard let end = digits(4, at: third), let fourth = behind(sign, at: end) else { return nil }
            return digits(4, at: fourth).map { ($0, 16) }
        }
        guard let end = digits(6, at: second), let third = behind(sign, at: end) else { return nil }
        return digits(5, at: third).map { ($0, 15) } ?? digits(4, at: third).map { ($0, 14) }
    }

    /// Whether an issuer has numbers of this length that begin so (ISO/IEC 7812).
    private static func isIssued(_ firstFour: Int, digits: Int) -> Bool {
        switch firstFour {
        case 3400...3499, 3700...3799: digits == 15
        case 3000...3059, 3095, 3600...3699, 3800...3999: digits == 14 || digits == 16
        case 6200...6299: digits >= 16
        case 2200...2204, 2221...2720, 3528...3589, 4000...4999, 5000...5999, 6000...6199, 6300...6999: digits == 16
        default: false
        }
    }

    private func isLuhn(_ range: Range<Int>) -> Bool {
        var (sum, isDoubled) = (0, false)
        for place in range.reversed() where isAny(place, of: .digit) {
            let digit = Int(self[place] & 15)
            sum += isDoubled ? (digit > 4 ? 2 * digit - 9 : 2 * digit) : digit
            isDoubled.toggle()
        }
        return sum % 10 == 0
    }

    // MARK: Social security

    private func socialSecurityNumber(_ start: Int, _ end: Int) -> Step? {
        if end - start == 3, let (sign, second) = groupSign(at: end),
            sign == UInt8(ascii: "-") || sign == UInt8(ascii: " ")
        {
            guard let group = digits(2, at: second), let third = behind(sign, at: group),
                let serial = digits(4, at: third), isOver(serial)
            else { return nil }
            let number = (value(start..<end) * 100 + value(second..<group)) * 10_000 + value(third..<serial)
            guard Self.isAssignable(number) else { return nil }
            let isNamed = context(before: start) == .socialSecurity
            guard isNamed || (sign == UInt8(ascii: "-") && !isPartOfIdentifier(start)) else { return nil }
            return Step(.socialSecurityNumber, start, serial, score: isNamed ? 0.85 : 0.6)
        }
        guard end - start == 9, isOver(end), Self.isAssignable(value(start..<end)),
            context(before: start) == .socialSecurity
        else { return nil }
        return Step(.socialSecurityNumber, start, end, score: 0.7)
    }

    private func isPartOfIdentifier(_ start: Int) -> Bool {
        let sign = passed(start - 1)
        return (isJoint(sign) || sign == UInt8(ascii: "_") || sign == UInt8(ascii: "#"))
    }

    /// The area is not 000, 666 or above 899, group and serial are not zero, and it is none of those that were printed
    /// as examples.
    private static func isAssignable(_ number: Int) -> Bool {
        let (area, group, serial) = (number / 1_000_000, number / 10_000 % 100, number % 10_000)
        guard area > 0, area != 666, area < 900, group > 0, serial > 0 else { return false }
        return number % 111_111_111 != 0 && number != 123_456_789 && number != 78_051_120
    }

    /// Digits that mean something only by the words before them.
    private func numberInContext(_ start: Int, _ end: Int) -> Step? {
        if let step = phone(start, context: nil) { return step }
        guard let context = context(before: start) else { return nil }
        if context == .phone { return phone(start, context: context) }
        return document(start, end, context: context)
    }
}
