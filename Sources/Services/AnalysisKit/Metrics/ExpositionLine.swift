/// Reads one line of an exposition from left to right.
struct ExpositionLine {
    /// Why a line is not allowed.
    struct Refusal: Error {
        var reason: String
    }

    /// The longest label set of an exemplar in OpenMetrics, in characters.
    private static let exemplarCharacters = 128

    private var rest: ArraySlice<UInt8>
    private let format: Exposition.Format

    init(_ line: ArraySlice<UInt8>, format: Exposition.Format) {
        rest = line
        self.format = format
    }

    var remaining: String { String(decoding: rest, as: UTF8.self) }

    /// `http_requests_total{code="200"} 1027 1395066363000`
    mutating func sample() throws(Refusal) -> MetricSample {
        var name = identifier(colons: true)
        skipBlanks()
        let labels = take(Ascii.openBrace) ? try self.labels(of: &name) : []
        guard !name.isEmpty else { throw Refusal(reason: "the line begins with no name of a metric") }
        try separator()
        var sample = MetricSample(name: name, labels: labels, value: try number(), timestamp: nil)
        guard !rest.isEmpty else { return sample }
        try separator()
        if let first = rest.first, first != Ascii.hash {
            sample.timestamp = try timestamp()
            if !rest.isEmpty { try separator() }
        }
        if format == .openMetrics, take(Ascii.hash) { try exemplar(of: name) }
        guard rest.isEmpty else {
            throw Refusal(reason: "'\(remaining.shortened(toBytes: 40))' stands behind the sample")
        }
        return sample
    }

    /// A name at the beginning of what is left; empty where there is none.
    mutating func identifier(colons: Bool) -> String {
        let name = rest.prefix {
            Ascii.isLetter($0) || Ascii.isDigit($0) || $0 == 95 || colons && $0 == 58
        }
        guard let first = name.first, !Ascii.isDigit(first) else { return "" }
        rest = rest.dropFirst(name.count)
        return String(decoding: name, as: UTF8.self)
    }

    /// A name that may stand in quotes, as those of Prometheus 3 with dots in them.
    mutating func quotableName() throws(Refusal) -> String {
        take(Ascii.quote) ? try quoted() : identifier(colons: true)
    }

    /// All up to the next blank.
    mutating func word() -> String {
        let word = rest.prefix { $0 != Ascii.space && $0 != 9 }
        rest = rest.dropFirst(word.count)
        return String(decoding: word, as: UTF8.self)
    }

    /// Blanks part what stands in a line: any number in the text format, one space in OpenMetrics.
    mutating func separator() throws(Refusal) {
        guard format == .openMetrics else { return skipBlanks() }
        guard take(Ascii.space) else { throw Refusal(reason: "a space is missing") }
        guard !rest.isEmpty else { throw Refusal(reason: "a space stands at the end") }
    }

    private mutating func skipBlanks() {
        guard format == .prometheusText else { return }
        rest = rest.drop { $0 == Ascii.space || $0 == 9 }
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard rest.first == byte else { return false }
        rest = rest.dropFirst()
        return true
    }

    /// Behind the opening brace. A text in quotes alone is the name of the metric.
    private mutating func labels(of metric: inout String) throws(Refusal) -> [MetricLabel] {
        var labels: [MetricLabel] = []
        skipBlanks()
        while !take(Ascii.closeBrace) {
            let isQuoted = rest.first == Ascii.quote
            let name = isQuoted ? try quotableName() : identifier(colons: false)
            skipBlanks()
            if isQuoted, metric.isEmpty, rest.first != 61 {
                metric = name
            } else {
                guard !name.isEmpty, take(61) else { throw Refusal(reason: "a label needs a name, = and a value") }
                skipBlanks()
                guard take(Ascii.quote) else {
                    throw Refusal(reason: "the value of the label \(name) is not in quotes")
                }
                let value = try quoted()
                guard !labels.contains(where: { $0.name == name }) else {
                    throw Refusal(reason: "the label \(name) stands there twice")
                }
                labels.append(MetricLabel(name: name, value: value))
            }
            skipBlanks()
            let hasComma = take(44)
            skipBlanks()
            let isLast = rest.first == Ascii.closeBrace
            guard hasComma || isLast else { throw Refusal(reason: "the labels have no end") }
            if hasComma, isLast, format == .openMetrics {
                throw Refusal(reason: "no comma may stand behind the last label")
            }
        }
        return labels
    }

    /// Behind the opening quote.
    private mutating func quoted() throws(Refusal) -> String {
        var text: [UInt8] = []
        while let byte = rest.popFirst() {
            switch byte {
            case Ascii.quote:
                guard let valid = String(validating: text, as: UTF8.self) else {
                    throw Refusal(reason: "a text in quotes is no UTF-8")
                }
                return valid
            case Ascii.backslash:
                switch rest.popFirst() {
                case UInt8(ascii: "n"): text.append(Ascii.newline)
                case Ascii.quote: text.append(Ascii.quote)
                case Ascii.backslash: text.append(Ascii.backslash)
                case .some(let other): text += [Ascii.backslash, other]
                case .none: break
                }
            default: text.append(byte)
            }
        }
        throw Refusal(reason: "a text in quotes has no end")
    }

    private mutating func number() throws(Refusal) -> Double {
        let word = self.word()
        guard let number = Double(metric: word) else {
            throw Refusal(reason: "'\(word.shortened(toBytes: 40))' is no number")
        }
        return number
    }

    /// Milliseconds in the text format, seconds in OpenMetrics.
    private mutating func timestamp() throws(Refusal) -> Double {
        let word = self.word()
        let seconds = format == .openMetrics ? Double(metric: word) : Int64(word).map { Double($0) / 1_000 }
        guard let seconds, seconds.isFinite else {
            throw Refusal(reason: "'\(word.shortened(toBytes: 40))' is no time")
        }
        return seconds
    }

    /// `{trace_id="…"} 0.067 1520879607.7`, behind the `#`.
    private mutating func exemplar(of name: String) throws(Refusal) {
        guard name.hasSuffix("_bucket") || name.hasSuffix("_total") else {
            throw Refusal(reason: "only buckets and counters have exemplars")
        }
        try separator()
        guard take(Ascii.openBrace) else { throw Refusal(reason: "an exemplar begins with its labels") }
        var none = name
        let labels = try self.labels(of: &none)
        let length = labels.reduce(0) { $0 + $1.name.unicodeScalars.count + $1.value.unicodeScalars.count }
        guard length <= Self.exemplarCharacters else {
            throw Refusal(reason: "the labels of an exemplar are longer than \(Self.exemplarCharacters) characters")
        }
        try separator()
        _ = try number()
        guard !rest.isEmpty else { return }
        try separator()
        _ = try timestamp()
    }
}

extension Double {
    /// A number as expositions write it: decimal, `NaN`, `+Inf`, `-Inf`.
    public init?(metric text: String) {
        switch text.lowercased() {
        case "nan": self = .nan
        case "inf", "+inf", "infinity", "+infinity": self = .infinity
        case "-inf", "-infinity": self = -.infinity
        default:
            let isDecimal = text.utf8.allSatisfy { Ascii.isDigit($0) || [43, 45, 46, 69, 101].contains($0) }
            guard isDecimal, let number = Double(text) else { return nil }
            self = number
        }
    }
}
