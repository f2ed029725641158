/// Cuts bytes that come in any pieces into lines that end with CR, LF or both. Holds no more than one line and one piece.
struct StreamLines: Sendable {
    private let limitBytes: Int
    private var buffer: [UInt8] = []
    /// Where the next line begins, and up to where no end of it was found.
    private var start = 0
    private var scanned = 0
    /// The last line ended with CR: an LF right after it belongs to that end.
    private var hasCarriageReturn = false

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    mutating func append(_ bytes: [UInt8]) {
        if start == buffer.count {
            buffer = bytes
        } else {
            buffer.removeFirst(start)
            buffer += bytes
        }
        scanned -= start
        start = 0
    }

    /// The next whole line without its end, nil until more has come.
    mutating func next() throws(StreamMessages.TooLong) -> ArraySlice<UInt8>? {
        if hasCarriageReturn, start < buffer.count {
            hasCarriageReturn = false
            if buffer[start] == UInt8(ascii: "\n") { start += 1 }
            scanned = max(scanned, start)
        }
        let end = endOfLine()
        guard (end ?? buffer.count) - start <= limitBytes else {
            throw StreamMessages.TooLong(reason: "a line of the stream is longer than \(limitBytes) bytes")
        }
        scanned = end ?? buffer.count
        guard let end else { return nil }
        let line = buffer[start..<end]
        hasCarriageReturn = buffer[end] == UInt8(ascii: "\r")
        start = end + 1
        scanned = start
        return line
    }

    private func endOfLine() -> Int? {
        buffer.withUnsafeBufferPointer { bytes in
            var place = scanned
            while place < bytes.count {
                if bytes[place] == UInt8(ascii: "\n") || bytes[place] == UInt8(ascii: "\r") { return place }
                place += 1
            }
            return nil
        }
    }

    /// What is left after the last end of a line.
    mutating func rest() -> ArraySlice<UInt8> {
        let rest = buffer[start...]
        start = buffer.count
        scanned = start
        return rest
    }
}
