import AnalysisKit

/// UTF-16 text, converted to UTF-8 while it is read.
final class UTF16Stream: ByteStream {
    private let source: ByteWindow
    private let isLittleEndian: Bool
    private var converted: ArraySlice<UInt8> = []

    /// Nil unless the text begins with a UTF-16 byte order mark, or every second byte is zero as in Latin text.
    init?(_ source: ByteWindow, head: [UInt8]) {
        func zeros(from first: Int) -> Int { stride(from: first, to: head.count, by: 2).count { head[$0] == 0 } }
        let (even, odd) = (zeros(from: 0), zeros(from: 1))
        if head.starts(with: [0xFF, 0xFE]) || (even == 0 && odd > 1 && 3 * odd > head.count) {
            isLittleEndian = true
        } else if head.starts(with: [0xFE, 0xFF]) || (odd == 0 && even > 1 && 3 * even > head.count) {
            isLittleEndian = false
        } else {
            return nil
        }
        self.source = source
    }

    func read(into buffer: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int {
        if converted.isEmpty { try convert() }
        let copied = min(count, converted.count)
        _ = UnsafeMutableBufferPointer(start: buffer, count: copied).update(fromContentsOf: converted.prefix(copied))
        converted = converted.dropFirst(copied)
        return copied
    }

    private func convert() throws(AgentError) {
        while source.bytes.count < 4, !source.isAtEnd { try source.refill() }
        let bytes = UnsafeRawBufferPointer(source.bytes)
        var units = (0..<bytes.count / 2).map { index -> UInt16 in
            let unit = bytes.loadUnaligned(fromByteOffset: 2 * index, as: UInt16.self)
            return isLittleEndian ? UInt16(littleEndian: unit) : UInt16(bigEndian: unit)
        }
        if units.count > 1, let last = units.last, UTF16.isLeadSurrogate(last) { units.removeLast() }
        source.consume(2 * units.count)
        converted = Array(String(decoding: units, as: UTF16.self).utf8)[...]
    }
}
