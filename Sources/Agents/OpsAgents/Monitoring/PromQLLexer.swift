import AnalysisKit

enum PromQLToken: Sendable, Equatable {
    /// A name, a keyword or an operator of letters.
    case word(String)
    case number(Double)
    case duration(Duration)
    case string(String)
    case sign(String)
    case end

    /// As a message names it.
    var shown: String {
        switch self {
        case .word(let text), .sign(let text): "'\(text)'"
        case .number(let number): "the number \(number)"
        case .duration: "a duration"
        case .string(let text): "the text \"\(text.shortened(toBytes: 40))\""
        case .end: "the end"
        }
    }
}

/// Splits an expression into its words and signs.
struct PromQLLexer {
    private let bytes: [UInt8]
    private var position = 0
    /// Between `[` and `]` a colon parts range and step; elsewhere it is a letter.
    private var isInBrackets = false

    static func tokens(of text: String) throws(PromQLFault) -> [PromQLToken] {
        var lexer = PromQLLexer(bytes: Array(text.utf8))
        var tokens: [PromQLToken] = []
        while tokens.last != .end { tokens.append(try lexer.next()) }
        return tokens
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    private func byte(at place: Int) -> UInt8? { place < bytes.count ? bytes[place] : nil }

    private mutating func next() throws(PromQLFault) -> PromQLToken {
        while let byte = byte(at: position), Ascii.isSpace(byte) || byte == Ascii.hash {
            if byte == Ascii.hash {
                while let byte = self.byte(at: position), byte != Ascii.newline { position += 1 }
            } else {
                position += 1
            }
        }
        guard let byte = byte(at: position) else { return .end }
        let follows = self.byte(at: position + 1)
        if Ascii.isDigit(byte) || byte == 46 && follows.map(Ascii.isDigit) == true { return try number() }
        if isWord(byte) { return .word(word()) }
        if [Ascii.quote, Ascii.apostrophe, Ascii.backtick].contains(byte) {
            return .string(try string(endingWith: byte))
        }
        return try sign(byte, follows)
    }

    private func isWord(_ byte: UInt8) -> Bool {
        Ascii.isLetter(byte) || byte == 95 || byte == 58 && !isInBrackets
    }

    private mutating func word() -> String {
        let start = position
        while let byte = byte(at: position), isWord(byte) || Ascii.isDigit(byte) { position += 1 }
        return String(decoding: bytes[start..<position], as: UTF8.self)
    }

    private mutating func sign(_ byte: UInt8, _ follows: UInt8?) throws(PromQLFault) -> PromQLToken {
        let pair = String(decoding: [byte] + [follows ?? 0], as: UTF8.self)
        if ["==", "!=", ">=", "<=", "=~", "!~"].contains(pair) {
            position += 2
            return .sign(pair)
        }
        let text = String(decoding: [byte], as: UTF8.self)
        guard "(){}[],+-*/%^=<>:@".contains(text) else {
            // LogQL, the language of Loki, has the same rule files and filters lines with `|`.
            throw PromQLFault(reason: "'\(text)' has no meaning here", isUnjudged: text == "|")
        }
        position += 1
        if text == "[" { isInBrackets = true }
        if text == "]" { isInBrackets = false }
        return .sign(text)
    }

    /// `12`, `1.5e3`, `0x1F`, and durations, which begin alike.
    private mutating func number() throws(PromQLFault) -> PromQLToken {
        let start = position
        while let byte = byte(at: position) {
            let isExponent = (byte == 43 || byte == 45) && position > start && (bytes[position - 1] | 32) == 101
            guard Ascii.isDigit(byte) || Ascii.isLetter(byte) || byte == 46 || isExponent else { break }
            position += 1
        }
        let text = String(decoding: bytes[start..<position], as: UTF8.self)
        if text.hasPrefix("0x") || text.hasPrefix("0X") {
            guard let value = UInt64(text.dropFirst(2), radix: 16) else {
                throw PromQLFault(reason: "\(text) is no number")
            }
            return .number(Double(value))
        }
        if text.last?.isLetter == true, let duration = Duration(prometheus: text) { return .duration(duration) }
        guard let value = Double(text) else { throw PromQLFault(reason: "\(text) is neither a number nor a duration") }
        return .number(value)
    }

    private mutating func string(endingWith quote: UInt8) throws(PromQLFault) -> String {
        position += 1
        var text: [UInt8] = []
        while let byte = byte(at: position), byte != quote {
            position += 1
            guard byte == Ascii.backslash, quote != Ascii.backtick else {
                text.append(byte)
                continue
            }
            guard let escaped = self.byte(at: position) else { break }
            position += 1
            switch escaped {
            case UInt8(ascii: "n"): text.append(Ascii.newline)
            case UInt8(ascii: "t"): text.append(9)
            case UInt8(ascii: "r"): text.append(Ascii.carriageReturn)
            case Ascii.backslash, quote: text.append(escaped)
            // Characters by number, and signs that no label holds: what matters is that they are allowed.
            case UInt8(ascii: "x"), UInt8(ascii: "u"), UInt8(ascii: "U"), UInt8(ascii: "a"), UInt8(ascii: "b"),
                UInt8(ascii: "f"), UInt8(ascii: "v"), 48...55:
                text += [Ascii.backslash, escaped]
            default:
                let sign = String(decoding: [escaped], as: UTF8.self)
                throw PromQLFault(reason: "'\\\(sign)' is no escape; a regular expression needs '\\\\\(sign)'")
            }
        }
        guard position < bytes.count else { throw PromQLFault(reason: "a text in quotes has no end") }
        position += 1
        return String(decoding: text, as: UTF8.self)
    }
}

extension Duration {
    /// `1h30m`, `250ms`, `0`: whole numbers with the units y, w, d, h, m, s, ms, each once and in this order. A year
    /// has 365 days. Nil for anything else, and beyond the 292 years that Prometheus can count.
    init?(prometheus text: String) {
        let units: [(name: String, seconds: Double)] = [
            ("y", 31_536_000), ("w", 604_800), ("d", 86_400), ("h", 3_600), ("m", 60), ("s", 1), ("ms", 0.001),
        ]
        guard text != "0" else {
            self = .zero
            return
        }
        var (seconds, rest, smallest) = (0.0, text[...], -1)
        while !rest.isEmpty {
            let digits = rest.prefix { $0.isASCII && $0.isNumber }
            rest = rest.dropFirst(digits.count)
            let name = rest.prefix { $0.isASCII && $0.isLetter }
            rest = rest.dropFirst(name.count)
            guard let number = Int32(digits), let place = units.firstIndex(where: { $0.name == name }), place > smallest
            else { return nil }
            smallest = place
            seconds += Double(number) * units[place].seconds
        }
        guard !text.isEmpty, seconds < 9.2e9 else { return nil }
        self = .seconds(seconds)
    }

    /// In the same form, to the second: `1h30m`.
    var prometheusText: String {
        var (rest, text) = (components.seconds, "")
        for (name, seconds) in [("d", Int64(86_400)), ("h", 3_600), ("m", 60), ("s", 1)] where rest >= seconds {
            text += "\(rest / seconds)\(name)"
            rest %= seconds
        }
        return text.isEmpty ? "0s" : text
    }
}
