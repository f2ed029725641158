/// Splits a `text/event-stream` body into the data of its events.
struct EventStreamReader {
    private var line: [UInt8] = []
    private var data: [UInt8] = []
    private var followsReturn: Bool = false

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
}
