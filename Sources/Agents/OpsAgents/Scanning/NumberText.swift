import AnalysisKit

/// A text's value under each of two conventions, such as decimal point and decimal comma.
/// A value is NaN if the text is invalid under that convention.
struct Readings {
    var first: Double
    var second: Double
}

/// Parses numbers as programs and spreadsheets write them.
enum NumberText {
    enum Unit {
        case dollar, euro, pound, yen, rupee, percent

        var symbol: String {
            switch self {
            case .dollar: "$"
            case .euro: "€"
            case .pound: "£"
            case .yen: "¥"
            case .rupee: "₹"
            case .percent: "%"
            }
        }
    }

    struct Number {
        /// With a decimal point, and with a decimal comma.
        var readings: Readings
        /// The number of digits if the text has nothing else, otherwise 0.
        var plainDigits: Int = 0
        var unit: Unit?
    }

    /// `-1.5e3`, `1,234.5`, `1 234,5`, `1'234.5`, `12,34,567`, `$12`, `12 €`, `12%`, `(12)`, `12-`.
    @inline(__always)
    static func parse(_ text: Bytes) -> Number? {
        let lead = text.at(0)
        guard !Ascii.isLetter(lead) else { return nil }
        let start = lead == "-" ? 1 : 0
        var (index, mantissa): (Int, UInt64) = (start, 0)
        digits(text, &index, &mantissa)
        let whole = index &- start
        guard whole > 0, whole <= 18 else { return formatted(text) }
        let sign: Double = start == 1 ? -1 : 1
        if index == text.count {
            let value = sign * Double(Int64(truncatingIfNeeded: mantissa))
            return Number(readings: Readings(first: value, second: value), plainDigits: start == 0 ? whole : 0)
        }
        guard text[index] == "." else { return formatted(text) }
        index &+= 1
        digits(text, &index, &mantissa)
        let fraction = index &- start &- whole &- 1
        guard index == text.count, whole &+ fraction <= 18 else { return formatted(text) }
        let scaled = sign * Double(Int64(truncatingIfNeeded: mantissa))
        let mayBeGrouped = fraction == 3 && whole <= 3 && text[start] != "0"
        return Number(readings: Readings(first: scaled / power(fraction), second: mayBeGrouped ? scaled : .nan))
    }

    /// A non-negative decimal number at `index`, which is moved behind it.
    @inline(__always)
    static func unsigned(_ text: Bytes, at index: inout Int) -> Double? {
        let start = index
        var mantissa: UInt64 = 0
        digits(text, &index, &mantissa)
        let whole = index &- start
        guard whole > 0 else { return nil }
        var fraction = 0
        if text.at(index) == "." {
            index &+= 1
            digits(text, &index, &mantissa)
            fraction = index &- start &- whole &- 1
        }
        let hasExponent = text.at(index) | 32 == "e" && !Ascii.isLetter(text.at(index &+ 1))
        if hasExponent {
            index = min(index &+ 2, text.count)
            digits(text, &index, &mantissa)
        }
        guard hasExponent || whole &+ fraction > 18 else { return Double(mantissa) / power(fraction) }
        return Double(String(decoding: text.part(start, index), as: UTF8.self))
    }

    @inline(__always)
    private static func digits(_ text: Bytes, _ index: inout Int, _ mantissa: inout UInt64) {
        while index < text.count, text[index] &- 48 < 10 {
            mantissa = mantissa &* 10 &+ UInt64(text[index] &- 48)
            index &+= 1
        }
    }

    /// Exact for exponents up to 22.
    @inline(__always)
    private static func power(_ exponent: Int) -> Double {
        var (result, base, rest) = (1.0, 10.0, exponent)
        while rest > 0 {
            if rest & 1 == 1 { result *= base }
            base *= base
            rest &>>= 1
        }
        return result
    }

    @inline(never)
    private static func formatted(_ text: Bytes) -> Number? {
        var body = text
        var isNegative = false
        var unit: Unit?
        func dropSign() {
            let length = body.has("\u{2212}") ? 3 : body.at(0) == "-" || body.at(0) == "+" ? 1 : 0
            if length > 0, body[0] != "+" { isNegative = true }
            body = body.part(from: length)
        }
        if body.at(0) == "(", body[body.count - 1] == ")" {
            (body, isNegative) = (body.part(1, body.count - 1), true)
        }
        dropSign()
        if let (symbol, length) = currency(body, at: 0) {
            unit = symbol
            body = body.part(from: length + space(body, at: length))
            if !isNegative { dropSign() }
        }
        var end = body.count
        while end > 0, !Ascii.isDigit(body[end - 1]) { end -= 1 }
        guard end > 0 else { return nil }
        if end < body.count {
            let suffix = end + space(body, at: end)
            if body.part(from: end).equals("-"), !isNegative {
                isNegative = true
            } else if body.part(from: suffix).equals("%") {
                unit = .percent
            } else if suffix < body.count {
                guard let (symbol, length) = currency(body, at: suffix), suffix + length == body.count else {
                    return nil
                }
                unit = symbol
            }
        }
        body = body.part(0, end)
        let (point, comma) = (value(body, decimal: 46), value(body, decimal: 44))
        guard !point.isNaN || !comma.isNaN else { return nil }
        let sign: Double = isNegative ? -1 : 1
        let isPlain = body.count == text.count && text.count > 18 && text.allSatisfy(Ascii.isDigit)
        return Number(
            readings: Readings(first: sign * point, second: sign * comma), plainDigits: isPlain ? text.count : 0,
            unit: unit)
    }

    /// The currency symbol at `index`, in UTF-8 or Windows-1252.
    private static func currency(_ text: Bytes, at index: Int) -> (unit: Unit, length: Int)? {
        switch text.at(index) {
        case Ascii.dollar: (.dollar, 1)
        case 0x80: (.euro, 1)
        case 0xA3: (.pound, 1)
        case 0xA5: (.yen, 1)
        case 0xC2 where text.has("£", at: index): (.pound, 2)
        case 0xC2 where text.has("¥", at: index): (.yen, 2)
        case 0xE2 where text.has("€", at: index): (.euro, 3)
        case 0xE2 where text.has("₹", at: index): (.rupee, 3)
        default: nil
        }
    }

    /// The length of the ordinary, no-break or thin space at `index`.
    private static func space(_ text: Bytes, at index: Int) -> Int {
        switch text.at(index) {
        case Ascii.space, 0xA0: 1
        case 0xC2: text.at(index + 1) == 0xA0 ? 2 : 0
        case 0xE2: text.has("\u{202F}", at: index) || text.has("\u{2009}", at: index) ? 3 : 0
        default: 0
        }
    }

    /// Grouped digits, a fraction and an exponent; NaN for anything else.
    private static func value(_ text: Bytes, decimal: UInt8) -> Double {
        var (index, mantissa): (Int, UInt64) = (0, 0)
        digits(text, &index, &mantissa)
        var (count, lastGroup) = (index, 3)
        let mayBeGrouped = (1...3).contains(index) && text[0] != "0"
        while mayBeGrouped, index < text.count, text[index] != decimal {
            let byte = text[index]
            let isMark = byte == "," || byte == "." || byte == "'"
            let separator = isMark ? 1 : text.has("’", at: index) ? 3 : space(text, at: index)
            guard separator > 0 else { break }
            index += separator
            let start = index
            digits(text, &index, &mantissa)
            lastGroup = index - start
            // Indian numbers have groups of two before the last three digits.
            guard lastGroup == 3 || (lastGroup == 2 && byte == ",") else { return .nan }
            count += lastGroup
        }
        var exponent = 0
        if text.at(index) == decimal {
            index += 1
            let start = index
            digits(text, &index, &mantissa)
            exponent = start - index
            count += index - start
        }
        guard lastGroup == 3, count > 0 else { return .nan }
        let digitsEnd = index
        if text.at(index) | 32 == "e" {
            let sign = text.at(index + 1)
            index += sign == "-" || sign == "+" ? 2 : 1
            let start = index
            var written: UInt64 = 0
            digits(text, &index, &written)
            guard (1...4).contains(index - start) else { return .nan }
            exponent += sign == "-" ? -Int(written) : Int(written)
        }
        guard index == text.count else { return .nan }
        if count <= 19, abs(exponent) <= 22 {
            return exponent < 0 ? Double(mantissa) / power(-exponent) : Double(mantissa) * power(exponent)
        }
        let plain = String(decoding: text.part(0, digitsEnd).filter(Ascii.isDigit), as: UTF8.self)
        guard let value = Double("\(plain)e\(exponent)"), value.isFinite else { return .nan }
        return value
    }
}
