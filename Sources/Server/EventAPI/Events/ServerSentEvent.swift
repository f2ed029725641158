/// Pieces of a `text/event-stream` (WHATWG HTML, section 9.2).
enum ServerSentEvent {
    /// - Parameter data: JSON; where its lines end makes no difference to it.
    static func event(id: String?, data: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(data.count + 64)
        if let id { text += "id: \(id)\n".utf8 }
        for line in data.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) {
            text += "data: ".utf8
            text += line
            text.append(UInt8(ascii: "\n"))
        }
        text.append(UInt8(ascii: "\n"))
        return text
    }

    /// Says after how long a client that has lost the connection shall come back.
    static func retry(milliseconds: Int64) -> [UInt8] { Array("retry: \(milliseconds)\n\n".utf8) }

    /// Nothing, so that everybody between knows that the connection lives.
    static let heartbeat = Array(":\n\n".utf8)
}
