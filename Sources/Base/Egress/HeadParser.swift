/// Collects header lines as libcurl hands them over into the head of the final response. Interim answers (1xx) are
/// dropped, and so are trailers after the body.
struct HeadParser {
    enum Outcome: Equatable {
        case more
        case complete(ResponseHead)
        case tooLarge
        case malformed
    }

    private let limitBytes: Int
    private var bytes = 0
    private var head: ResponseHead?
    private(set) var isComplete = false

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    /// One line with its line end.
    mutating func take(_ line: UnsafeRawBufferPointer) -> Outcome {
        guard !isComplete else { return .more }
        bytes += line.count
        guard bytes <= limitBytes else { return .tooLarge }
        let text = HeadParser.trimmed(line[...])
        if text.starts(with: "HTTP/".utf8) {
            guard let parsed = HeadParser.parse(statusLine: String(decoding: text, as: UTF8.self)) else {
                return .malformed
            }
            head = parsed
            return .more
        }
        guard head != nil else { return .malformed }
        guard text.isEmpty else { return add(text) }
        return endOfHead()
    }

    private mutating func endOfHead() -> Outcome {
        guard let complete = head else { return .malformed }
        head = nil
        guard complete.status >= 200 else { return .more }
        isComplete = true
        return .complete(complete)
    }

    private mutating func add(_ field: Slice<UnsafeRawBufferPointer>) -> Outcome {
        guard let colon = field.firstIndex(of: UInt8(ascii: ":")), colon != field.startIndex else { return .malformed }
        let value = HeadParser.trimmed(field[(colon + 1)...])
        head?.headers.append(
            HTTPHeader(String(decoding: field[..<colon], as: UTF8.self), String(decoding: value, as: UTF8.self)))
        return .more
    }

    /// Without the white space that HTTP permits around a line and a value. Bytes, not characters: those are looked up in tables.
    private static func trimmed(_ text: Slice<UnsafeRawBufferPointer>) -> Slice<UnsafeRawBufferPointer> {
        func isWhite(_ byte: UInt8) -> Bool { byte == 0x20 || 0x09...0x0D ~= byte }
        guard let last = text.lastIndex(where: { !isWhite($0) }) else { return text.prefix(0) }
        return text[...last].drop(while: isWhite)
    }

    private static func parse(statusLine: String) -> ResponseHead? {
        let parts = statusLine.utf8.dropFirst("HTTP/".utf8.count).split(separator: UInt8(ascii: " "), maxSplits: 2).map
        { String(Substring($0)) }
        guard parts.count >= 2, let version = HTTPVersion(rawValue: parts[0]), let status = Int(parts[1]),
            (100...999).contains(status)
        else { return nil }
        return ResponseHead(version: version, status: status, headers: [])
    }
}
