import FoundationEssentials
import SwiftProtobuf

/// An item of a stream, or a marker that discards the items of a part.
///
/// A chunk has one line for each: `PART STEP VALUE`, with an empty value in a marker. This is a stored format.
public struct StreamEntry: Sendable, Equatable {
    public let offset: UInt64
    public let part: UInt64
    public let step: UInt32
    /// JSON, or nil in a marker.
    public let value: ArraySlice<UInt8>?
}

extension StreamChunk {
    public var firstOffset: UInt64 { endOffset - min(UInt64(count), endOffset) }

    /// Reads from the end, because a reader that follows the stream needs only the last lines.
    public func entries(from start: UInt64) -> [StreamEntry] {
        let first = max(start, firstOffset)
        guard first < endOffset else { return [] }
        var rest = [UInt8](lines)[...]
        var entries: [StreamEntry] = []
        for offset in (first..<endOffset).reversed() {
            guard rest.popLast() != nil else { break }
            let lineStart = rest.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? rest.startIndex
            var line = rest[lineStart...]
            rest = rest[..<lineStart]
            let part = Self.takeNumber(from: &line)
            let step = UInt32(clamping: Self.takeNumber(from: &line))
            entries.append(StreamEntry(offset: offset, part: part, step: step, value: line.isEmpty ? nil : line))
        }
        entries.reverse()
        return entries
    }

    /// - Parameter values: an empty one is a marker.
    mutating func append(_ values: ArraySlice<ArraySlice<UInt8>>, part: UInt64, step: UInt64) {
        let prefix = "\(part) \(step) "
        var text: [UInt8] = []
        text.reserveCapacity(values.reduce(0) { $0 + prefix.utf8.count + $1.count + 1 })
        for value in values {
            text.append(contentsOf: prefix.utf8)
            text.append(contentsOf: value)
            text.append(UInt8(ascii: "\n"))
        }
        lines.append(contentsOf: text)
        count &+= UInt32(values.count)
        endOffset &+= UInt64(values.count)
    }

    private static func takeNumber(from line: inout ArraySlice<UInt8>) -> UInt64 {
        var number: UInt64 = 0
        while let byte = line.popFirst(), byte != UInt8(ascii: " ") {
            number = number &* 10 &+ UInt64(byte &- UInt8(ascii: "0"))
        }
        return number
    }
}
