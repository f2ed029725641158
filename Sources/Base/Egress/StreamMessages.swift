/// How the messages of a streamed body are told apart.
public enum StreamFraming: Sendable {
    /// Server-sent events: the data of each.
    case events
    /// The same, but a line that starts a JSON object is ignored like any unknown field.
    case strictEvents
    /// A message a line.
    case lines
}

/// Cuts a streamed body into its messages, in whatever pieces it comes.
///
/// Taken beside what the standard says of server-sent events: a last event without its blank line, and a body that is
/// no stream at all but one JSON object, as servers send that fail early or know no streams.
public struct StreamMessages: Sendable {
    /// A line or a message exceeds the limit.
    public struct TooLong: Error {
        public let reason: String
    }

    private let framing: StreamFraming
    private var lines: StreamLines
    private var data: [UInt8] = []
    private var hasData = false
    private var isFirstLine = true
    /// Whether the body is one JSON object, which ``rest()`` gives.
    public private(set) var isDocument = false
    /// The ID of the last complete event that had one.
    public private(set) var lastEventID: String?
    /// How long the server wants the client to wait before it reconnects.
    public private(set) var retryDelay: Duration?
    private var pendingID: String?
    private let limitBytes: Int

    public init(_ framing: StreamFraming, limitBytes: Int) {
        self.framing = framing
        self.limitBytes = limitBytes
        lines = StreamLines(limitBytes: limitBytes)
    }

    public mutating func append(_ bytes: [UInt8]) { lines.append(bytes) }

    /// The next whole message, nil until more has come.
    public mutating func next() throws(TooLong) -> [UInt8]? {
        while let line = try lines.next() {
            if let message = try receive(line) { return message }
        }
        return nil
    }

    /// After the end of the body: the message that its end cut short or did not delimit.
    public mutating func rest() throws(TooLong) -> [UInt8]? {
        let line = lines.rest()
        if !line.isEmpty, let message = try receive(line) { return message }
        return hasData ? taken() : nil
    }

    private mutating func receive(_ line: ArraySlice<UInt8>) throws(TooLong) -> [UInt8]? {
        var line = line
        if isFirstLine {
            isFirstLine = false
            if line.starts(with: [0xEF, 0xBB, 0xBF]) { line = line.dropFirst(3) }
        }
        switch framing {
        case .lines: return line.allSatisfy { $0 == 0x20 || $0 == 0x09 } ? nil : Array(line)
        case .events, .strictEvents: return try field(line)
        }
    }

    private mutating func field(_ line: ArraySlice<UInt8>) throws(TooLong) -> [UInt8]? {
        if isDocument {
            try add(line)
        } else if line.isEmpty {
            lastEventID = pendingID
            return hasData ? taken() : nil
        } else if line.starts(with: StreamMessages.dataField) {
            let value = line.dropFirst(StreamMessages.dataField.count)
            try add(value.first == 0x20 ? value.dropFirst() : value)
        } else if line.first == UInt8(ascii: "{"), !hasData, framing == .events {
            isDocument = true
            try add(line)
        } else if let id = Self.value(of: "id:", in: line) {
            pendingID = id
        } else if let delay = Self.value(of: "retry:", in: line).flatMap({ UInt32($0) }) {
            retryDelay = .milliseconds(delay)
        }
        // Comments, which only keep the connection alive, and fields that say nothing that the data does not.
        return nil
    }

    private static let dataField = Array("data:".utf8)

    private static func value(of field: String, in line: ArraySlice<UInt8>) -> String? {
        guard line.starts(with: field.utf8) else { return nil }
        return String(decoding: line.dropFirst(field.utf8.count).drop { $0 == 0x20 }, as: UTF8.self)
    }

    private mutating func add(_ value: ArraySlice<UInt8>) throws(TooLong) {
        guard data.count + (hasData ? 1 : 0) + value.count <= limitBytes else {
            throw TooLong(reason: "a message of the stream is longer than \(limitBytes) bytes")
        }
        if hasData { data.append(UInt8(ascii: "\n")) }
        data += value
        hasData = true
    }

    private mutating func taken() -> [UInt8] {
        defer {
            data = []
            hasData = false
        }
        return data
    }
}
