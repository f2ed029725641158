/// Splits a `text/event-stream` body into the data of its events.
struct EventStreamReader {
    private var line: [UInt8] = []
    private var data: [UInt8] = []
    private var followsReturn: Bool = false
    private var pendingID: String?
    /// The ID of the last complete event that had one.
    private(set) var lastEventID: String?
    /// How long the server wants the client to wait before it reconnects.
    private(set) var retryDelay: Duration?

    /// The events that these bytes complete.
    mutating func read(_ bytes: [UInt8]) -> [[UInt8]] {
        var events: [[UInt8]] = []
        for byte in bytes {
            defer { followsReturn = byte == 0x0D }
            if byte == 0x0A, followsReturn { continue }
            guard byte == 0x0A || byte == 0x0D else {
                line.append(byte)
                continue
            }
            if line.isEmpty { lastEventID = pendingID }
            if let id = value(after: "id:") { pendingID = id }
            if let delay = value(after: "retry:").flatMap({ UInt32($0) }) { retryDelay = .milliseconds(delay) }
            if line.isEmpty, !data.isEmpty {
                events.append(data)
                data = []
            } else if line.starts(with: "data:".utf8) {
                data += line.dropFirst("data:".utf8.count) + [0x0A]
            }
            line = []
        }
        return events
    }

    private func value(after field: String) -> String? {
        guard line.starts(with: field.utf8) else { return nil }
        return String(decoding: line.dropFirst(field.utf8.count).drop { $0 == 0x20 }, as: UTF8.self)
    }
}
