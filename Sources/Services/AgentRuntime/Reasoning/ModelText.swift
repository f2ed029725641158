import AnalysisKit
import JSON
import TextEncoding

/// What a model has written of its report. Each value replaces the one before.
public enum ModelText: Sendable {
    /// The start of a response that has not been validated.
    case draft(String, isJSON: Bool)
    /// The report of a valid response, or an empty text if there is none.
    case accepted(String)

    /// After one of these, the rest of the line decides whether text is masked or escaped.
    private static let undecidedBytes = Set("=:<[`\"".utf8)
    private static let reportName = Array("\"report\"".utf8)
    /// The longest escape: a surrogate pair.
    private static let escapeBytes = 12

    /// The text with the masking and the safe Markdown of a result.
    public var visible: String {
        switch self {
        case .accepted(let report): return SecretScanner.masked(SafeMarkdown.sanitised(report))
        case .draft(let text, let isJSON):
            let report = isJSON ? Self.report(in: Array(text.utf8)) : text
            return SecretScanner.masked(
                SafeMarkdown.sanitised(Self.settled(Array(report.utf8)).trimmed, isComplete: false))
        }
    }

    /// Whole lines, and the whole words of the last line that nothing later can change.
    private static func settled(_ text: [UInt8]) -> String {
        let line = text.lastIndex(of: UInt8(ascii: "\n")) ?? 0
        let decided = text[line...].prefix { !undecidedBytes.contains($0) }
        return String(decoding: text[..<(decided.lastIndex(of: UInt8(ascii: " ")) ?? line)], as: UTF8.self)
    }

    /// The value of `report` in the start of a JSON object.
    private static func report(in text: [UInt8]) -> String {
        let quote = UInt8(ascii: "\"")
        guard let name = text.firstRange(of: reportName), let start = text[name.upperBound...].firstIndex(of: quote),
            text[name.upperBound..<start].filter({ $0 > UInt8(ascii: " ") }) == [UInt8(ascii: ":")]
        else { return "" }
        var end = start + 1
        while end < text.count, text[end] != quote {
            let isEscape = text[end] == UInt8(ascii: "\\")
            if isEscape, end + escapeBytes > text.count { break }
            end += isEscape ? 2 : 1
        }
        return (try? JSONReader.read(Array(text[start..<end]) + [quote], limits: .lenient))?.stringValue ?? ""
    }
}
