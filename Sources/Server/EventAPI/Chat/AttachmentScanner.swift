import Glibc

/// Separates the Base64 of attachments from a chat request's JSON while it arrives. In the JSON that is left, each is
/// replaced by `@NUMBER`. The scanner does not validate: the parser does that afterwards.
struct AttachmentScanner {
    enum Event: Equatable {
        /// An attachment begins in this element of `messages`.
        case began(message: Int)
        case base64([UInt8])
        case ended
    }

    private struct Container {
        let isObject: Bool
        /// The name of the current member, and the position of the current element.
        var key: [UInt8] = []
        var position = 0
        var expectsKey: Bool
    }

    private enum Text {
        case key, ordinary, attachment
        /// A string in the place of an attachment that is still too short to decide.
        case candidate
    }

    static let marker = "@"
    /// A shorter attachment stays in the JSON.
    private static let decisionBytes = 1_024
    private static let longestKey = 16
    private static let deepestPlace = 6
    private static let searchBytes = 4_096
    /// The members that lead to an attachment: in the AI SDK, and in both forms of AG-UI.
    private static let places = [
        "messages/parts/url", "messages/content/source/value", "messages/content/data", "messages/content/url",
    ]

    private var containers: [Container] = []
    /// The open containers below `deepestPlace`.
    private var deeperContainers = 0
    private var text: Text?
    /// An incomplete escape sequence, without its backslash.
    private var escape: [UInt8]?
    /// The start of a candidate, as it was sent and without escapes.
    private var raw: [UInt8] = []
    private var unescaped: [UInt8] = []
    private var attachments = 0
    private var json: [UInt8] = []
    private var events: [Event] = []

    mutating func scan(_ piece: [UInt8]) -> (json: [UInt8], events: [Event]) {
        var position = 0
        while position < piece.count {
            let run = text == nil || escape != nil ? 0 : Self.plainRun(in: piece, from: position)
            if run > 0 {
                let bytes = Array(piece[position..<position + run])
                addText(bytes, sentAs: bytes)
            } else if text == nil {
                addStructure(piece[position])
            } else {
                addSpecial(piece[position])
            }
            position += max(1, run)
        }
        defer {
            json = []
            events = []
        }
        return (json, events)
    }

    /// The number of bytes before the next quote or backslash.
    private static func plainRun(in piece: [UInt8], from start: Int) -> Int {
        piece.withUnsafeBytes { bytes in
            guard let first = bytes.baseAddress?.advanced(by: start) else { return 0 }
            var length = min(searchBytes, bytes.count - start)
            for special in [UInt8(ascii: "\""), UInt8(ascii: "\\")] {
                if let found = memchr(first, Int32(special), length) { length = UnsafeRawPointer(found) - first }
            }
            return length
        }
    }

    private mutating func addStructure(_ byte: UInt8) {
        json.append(byte)
        let top = deeperContainers == 0 ? containers.indices.last : nil
        switch Unicode.Scalar(byte) {
        case "{", "[":
            guard containers.count < Self.deepestPlace else {
                deeperContainers += 1
                return
            }
            containers.append(Container(isObject: byte == UInt8(ascii: "{"), expectsKey: byte == UInt8(ascii: "{")))
        case "}", "]":
            if deeperContainers > 0 { deeperContainers -= 1 } else { _ = containers.popLast() }
        case ",":
            guard let top else { return }
            containers[top].position += 1
            containers[top].expectsKey = containers[top].isObject
        case "\"":
            guard let top else {
                text = .ordinary
                return
            }
            if containers[top].expectsKey {
                containers[top].key = []
                containers[top].expectsKey = false
                text = .key
            } else {
                text = isPlaceOfAttachment ? .candidate : .ordinary
            }
        default: break
        }
    }

    private var isPlaceOfAttachment: Bool {
        let path = containers.filter(\.isObject).map { String(decoding: $0.key, as: UTF8.self) }
        return containers.count >= 2 && Self.places.contains(path.joined(separator: "/"))
    }

    /// A quote, a backslash or a byte of an escape sequence, inside a string.
    private mutating func addSpecial(_ byte: UInt8) {
        guard var sequence = escape else {
            if byte == UInt8(ascii: "\"") { endText() } else { escape = [] }
            return
        }
        sequence.append(byte)
        guard sequence[0] != UInt8(ascii: "u") || sequence.count == "uXXXX".count else {
            escape = sequence
            return
        }
        escape = nil
        addText(Self.character(of: sequence), sentAs: [UInt8(ascii: "\\")] + sequence)
    }

    /// Base64 may be wrapped in lines. What cannot occur in it becomes a backslash, which cannot either.
    private static func character(of escape: [UInt8]) -> [UInt8] {
        if escape == [UInt8(ascii: "n")] || escape == [UInt8(ascii: "r")] { return [] }
        if escape == [UInt8(ascii: "/")] { return escape }
        return [UInt8(String(decoding: escape.dropFirst(), as: UTF8.self), radix: 16) ?? UInt8(ascii: "\\")]
    }

    private mutating func addText(_ bytes: [UInt8], sentAs sent: [UInt8]) {
        switch text {
        case .attachment: events.append(.base64(bytes))
        case .candidate:
            raw += sent
            unescaped += bytes
            if raw.count > Self.decisionBytes { decide() }
        case .key:
            json += sent
            let top = containers.count - 1
            containers[top].key += bytes.prefix(Self.longestKey - containers[top].key.count)
        case .ordinary, nil: json += sent
        }
    }

    /// An attachment is a data URL in Base64, or bare Base64. A URL of another kind has a colon.
    private mutating func decide() {
        defer {
            raw = []
            unescaped = []
        }
        let comma = unescaped.starts(with: "data:".utf8) ? unescaped.firstIndex(of: UInt8(ascii: ",")) : nil
        let header = comma.map { unescaped[...$0] } ?? []
        let isBase64 =
            comma == nil
            ? !unescaped.contains(UInt8(ascii: ":")) : header.reversed().starts(with: ";base64,".utf8.reversed())
        guard isBase64, !header.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "\\") || $0 == UInt8(ascii: "\"") })
        else {
            json += raw
            text = .ordinary
            return
        }
        json += header + "\(Self.marker)\(attachments)".utf8
        attachments += 1
        events += [.began(message: containers[1].position), .base64(Array(unescaped.dropFirst(header.count)))]
        text = .attachment
    }

    private mutating func endText() {
        if text == .attachment { events.append(.ended) }
        json += raw + [UInt8(ascii: "\"")]
        raw = []
        unescaped = []
        text = nil
    }
}
