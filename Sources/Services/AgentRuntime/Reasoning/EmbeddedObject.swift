import AnalysisKit
import JSON

/// Finds the JSON object in an answer that has other words around it.
enum EmbeddedObject {
    /// Places that are tried: without a bound, a text of nothing but openings would be read again from each of them.
    private static let attempts = 16

    /// The first object with a member of that name, or else the first of all; nil where there is none.
    static func first(in text: String, having name: String) -> JSONValue? {
        // What a model has thought aloud may hold drafts.
        let answer = text.split(separator: "</think>", omittingEmptySubsequences: false).last ?? ""
        let bytes = Array(answer.utf8)
        var position = bytes.startIndex
        var other: JSONValue?
        for _ in 0..<attempts {
            guard let start = bytes[position...].firstIndex(of: Ascii.openBrace) else { break }
            position = start + 1
            guard let end = end(of: start, in: bytes),
                let value = try? AgentJSON.decode(JSONValue.self, from: bytes[start...end])
            else { continue }
            if value[name] != nil { return value }
            other = other ?? value
            position = end + 1
        }
        return other
    }

    /// Where the brace stands that closes the one at `start`.
    private static func end(of start: Int, in bytes: [UInt8]) -> Int? {
        var (depth, isInString, isEscaped) = (0, false, false)
        for position in start..<bytes.count {
            let byte = bytes[position]
            if isInString {
                if byte == Ascii.quote, !isEscaped { isInString = false }
                isEscaped = byte == Ascii.backslash && !isEscaped
                continue
            }
            switch byte {
            case Ascii.quote: isInString = true
            case Ascii.openBrace: depth += 1
            case Ascii.closeBrace:
                depth -= 1
                if depth == 0 { return position }
            default: break
            }
        }
        return nil
    }
}
