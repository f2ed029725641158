import AnalysisKit

/// A query as it stands in a line of a log.
struct LoggedQueryText {
    /// With `?` for each value, and one for a whole list of them.
    var shape: String
    /// A hash of the values; nil where only their places are known.
    var values: UInt64?

    private static let clauses = [
        "from", "where", "and", "or", "on", "join", "left", "inner", "order", "group", "having", "limit", "offset",
        "set", "values",
    ].map { Array($0.utf8) }
    /// What stands before a parenthesis without calling anything.
    private static let openers: Set<String> = [
        "in", "values", "and", "or", "not", "where", "from", "as", "on", "exists", "=", ",", "any",
    ]
    private static let ends = ["commit", "rollback", "begin"].map { Array($0.utf8) }

    /// Copies a line without its ANSI color codes, which Rails writes around each query.
    static func withoutColors(_ line: Bytes) -> [UInt8] {
        var (plain, start): ([UInt8], Int) = ([], 0)
        while let escape = line.position(of: 27, from: start), let end = line.position(of: 109, from: escape) {
            plain += line.part(start, escape)
            start = end + 1
        }
        return plain + line.part(from: start)
    }

    /// Whether this is the line with which Rails begins a request: `Started GET "/" for 127.0.0.1 at …`.
    static func beginsRequest(_ line: [UInt8]) -> Bool {
        ByteSearch.contains("Started ", in: line) && ByteSearch.contains("\" for ", in: line)
    }

    /// Where a query or the end of a transaction begins; never at the beginning of the line, for that is a script.
    static func start(in line: Bytes) -> Int? {
        var position = 0
        while position < line.count {
            var end = position
            while end < line.count, Ascii.isName(line[end]) { end += 1 }
            if (4...8).contains(end - position), position > 0, line[position - 1] != 46 {
                let word = line.part(position, end)
                let isVerb =
                    word.equalsIgnoringCase("select") || word.equalsIgnoringCase("insert")
                    || word.equalsIgnoringCase("update") || word.equalsIgnoringCase("delete")
                    || word.equalsIgnoringCase("with")
                if isVerb, end < line.count { return position }
                if line.part(from: end).allSatisfy({ Ascii.isSpace($0) || $0 == 59 }),
                    ends.contains(word.map(Ascii.lowercased))
                {
                    return position
                }
            }
            position = end + 1
        }
        return nil
    }

    /// A line that goes on with the query above: PostgreSQL sets a tab before it, others begin with the next clause.
    static func continues(_ line: ArraySlice<UInt8>) -> Bool {
        if line.first == 9 { return true }
        let word = line.drop(while: Ascii.isSpace).prefix(while: Ascii.isName)
        return clauses.contains { $0 == word.map(Ascii.lowercased) }
    }

    static func endsTransaction(_ text: ArraySlice<UInt8>) -> Bool {
        ends.contains(text.prefix(while: Ascii.isName).map(Ascii.lowercased))
    }

    /// Nil for a sentence that only begins like a query.
    init?(_ bytes: [UInt8], _ range: Range<Int>) {
        let tokens = SQLToken.tokens(of: bytes, in: range)
        guard SQLStatement(tokens).isQuery(isInCapitals: bytes[range.lowerBound] < 97) else { return nil }
        var (shape, values) = ("", ByteHash.start)
        var previous = ""
        for token in tokens where !token.is(";") {
            if token.isValue {
                for byte in token.text.utf8 { values = ByteHash.add(byte, to: values) }
                // `IN (?, ?, ?)` is the same query for any number of values.
                if shape.hasSuffix("?, ") {
                    shape.removeLast(2)
                    previous = "?"
                    continue
                }
            }
            let text = token.isValue ? "?" : token.text
            let isCall = text == "(" && !Self.openers.contains(previous)
            let isTight = isCall || [".", "(", ""].contains(previous) || [".", ",", ")"].contains(text)
            if !isTight, !shape.hasSuffix(" ") { shape += " " }
            shape += text == "," ? ", " : text
            previous = text
        }
        self.shape = shape.shortened(toBytes: 400)
        // Rails puts the values in brackets behind the query.
        let isOpen = tokens.contains { $0.kind == .placeholder } && !tokens.contains { $0.is("[") }
        self.values = isOpen ? nil : values
    }

    /// The number in brackets that PostgreSQL's prefix has, or the one that MySQL writes before `Query`; 0 without either.
    static func session(_ prefix: ArraySlice<UInt8>) -> UInt64 {
        if let open = prefix.firstIndex(of: Ascii.openBracket) {
            let digits = prefix[(open + 1)...].prefix(while: Ascii.isDigit)
            if !digits.isEmpty, digits.count < 19 { return digits.reduce(0) { $0 * 10 + UInt64($1 - 48) } }
        }
        let words = prefix.split(whereSeparator: Ascii.isSpace).suffix(2)
        guard words.count == 2, let last = words.last,
            last.elementsEqual("Query".utf8) || last.elementsEqual("Execute".utf8),
            let number = words.first, number.count < 19, number.allSatisfy(Ascii.isDigit)
        else { return 0 }
        return number.reduce(0) { $0 * 10 + UInt64($1 - 48) }
    }

    /// `duration: 0.321 ms` of PostgreSQL, `(0.3ms)` of Rails.
    static func milliseconds(_ prefix: ArraySlice<UInt8>) -> Double? {
        var start = ByteSearch.first(Array("duration: ".utf8), in: prefix).map { prefix.startIndex + $0 + 10 }
        if start == nil, let open = prefix.lastIndex(of: Ascii.openParenthesis) { start = open + 1 }
        guard let start else { return nil }
        let text = prefix[start...].prefix { $0 != Ascii.closeParenthesis }.prefix(24)
        let words = String(decoding: text, as: UTF8.self).split(separator: " ").prefix(2)
        guard let first = words.first else { return nil }
        let duration =
            words.count == 2 ? LoggedDuration("\(first)\(words[1])") ?? LoggedDuration(first) : LoggedDuration(first)
        return duration.flatMap { found in found.unit.map { found.value * $0.inMilliseconds } }
    }
}
