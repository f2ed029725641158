import AnalysisKit

/// Variables in a text, as Dockerfiles and compose files write them.
enum ShellVariables {
    /// Of a text with its variables replaced, in bytes.
    private static let longest = 65_536

    /// Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and `${NAME-default}`; what has no value stays as it is.
    static func resolved(_ text: String, with values: [String: String] = [:]) -> String {
        guard text.contains("$") else { return text }
        let bytes = Array(text.utf8)
        var result: [UInt8] = []
        var position = 0
        while position < bytes.count {
            guard bytes[position] == Ascii.dollar, position + 1 < bytes.count else {
                result.append(bytes[position])
                position += 1
                continue
            }
            let (value, end) = variable(bytes, from: position, values)
            result += value ?? Array(bytes[position..<end])
            position = end
            // Thirty values that each name the one before twice would fill the memory.
            guard result.count <= longest else { return text }
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// The names behind `$` and `${`.
    static func names(in text: String) -> [String] {
        text.split(separator: "$", omittingEmptySubsequences: false).dropFirst().map { part in
            String(decoding: part.utf8.drop { $0 == Ascii.openBrace }.prefix(while: Ascii.isName), as: UTF8.self)
        }
    }

    private static func variable(
        _ bytes: [UInt8], from dollar: Int, _ values: [String: String]
    ) -> (value: [UInt8]?, end: Int) {
        let isBraced = bytes[dollar + 1] == Ascii.openBrace
        let start = dollar + (isBraced ? 2 : 1)
        var end = start
        while end < bytes.count, Ascii.isName(bytes[end]) { end += 1 }
        let known = values[String(decoding: bytes[start..<end], as: UTF8.self)].map { Array($0.utf8) }
        // `$$` is a dollar sign of its own.
        guard isBraced else { return (known, max(end, dollar + 2)) }
        guard let close = bytes[end...].firstIndex(of: Ascii.closeBrace) else { return (nil, bytes.count) }
        var rest = bytes[end..<close]
        if rest.first == 58 { rest = rest.dropFirst() }
        // The message of `${NAME:?message}` is no value.
        if rest.first == 63 { return (known ?? Array(bytes[dollar..<end]) + [Ascii.closeBrace], close + 1) }
        let preset = rest.first == 45 ? Array(rest.dropFirst()) : nil
        return (known ?? preset, close + 1)
    }
}
