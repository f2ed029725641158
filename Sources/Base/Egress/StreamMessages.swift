/// How the messages of a streamed body are told apart.
enum StreamFraming: Sendable {
    /// Server-sent events: the data of each.
    case events
    /// A message a line.
    case lines
}

/// Cuts a streamed body into its messages, in whatever pieces it comes.
///
/// Taken beside what the standard says of server-sent events: a last event without its blank line, and a body that is
/// no stream at all but one JSON object, as servers send that fail early or know no streams.
struct StreamMessages: Sendable {
    private let framing: StreamFraming
    private var lines: StreamLines
    private var data: [UInt8] = []
    private var hasData = false
    private var isFirstLine = true
    /// Whether the body is one JSON object, which ``rest()`` gives.
    private(set) var isDocument = false
    private let limitBytes: Int

    init(_ framing: StreamFraming, limitBytes: Int) {
        self.framing = framing
        self.limitBytes = limitBytes
        lines = StreamLines(limitBytes: limitBytes)
    }

    mutating func append(_ bytes: [UInt8]) { lines.append(bytes) }

    /// The next whole message, nil until more has come.
    mutating func next() throws(ProviderFailure) -> [UInt8]? {
        while let line = try lines.next() {
            if let message = try receive(line) { return message }
        }
        return nil
    }

    /// After the end of the body: the message that its end cut short or did not delimit.
    mutating func rest() throws(ProviderFailure) -> [UInt8]? {
        let line = lines.rest()
        if !line.isEmpty, let message = try receive(line) { return message }
        return hasData ? taken() : nil
    }

    private mutating func receive(_ line: ArraySlice<UInt8>) throws(ProviderFailure) -> [UInt8]? {
        var line = line
        if isFirstLine {
            isFirstLine = false
            if line.starts(with: [0xEF, 0xBB, 0xBF]) { line = line.dropFirst(3) }
        }
        switch framing {
        case .lines: return line.allSatisfy { $0 == 0x20 || $0 == 0x09 } ? nil : Array(line)
        case .events: return try field(line)
        }
    }

    private mutating func field(_ line: ArraySlice<UInt8>) throws(ProviderFailure) -> [UInt8]? {
        if isDocument {
            try add(line)
        } else if line.isEmpty {
            return hasData ? taken() : nil
        } else if line.starts(with: StreamMessages.dataField) {
            let value = line.dropFirst(StreamMessages.dataField.count)
            try add(value.first == 0x20 ? value.dropFirst() : value)
        } else if line.first == UInt8(ascii: "{"), !hasData {
            isDocument = true
            try add(line)
        }
        // Comments, which only keep the connection alive, and fields that say nothing that the data does not.
        return nil
    }

    private static let dataField = Array("data:".utf8)

    private mutating func add(_ value: ArraySlice<UInt8>) throws(ProviderFailure) {
        guard data.count + (hasData ? 1 : 0) + value.count <= limitBytes else {
            throw .retryable(.tooLarge, "a message of the stream is longer than \(limitBytes) bytes")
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
