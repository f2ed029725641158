import AnalysisKit
import Glibc

/// Borrowed bytes of a line or a field. The readers of tables and logs create no string per value, and mark their hot
/// loops `@_optimize(speed)` because this module is otherwise optimized for size.
typealias Bytes = UnsafeBufferPointer<UInt8>

extension UInt8 {
    @inline(__always)
    static func == (byte: UInt8, character: Unicode.Scalar) -> Bool { UInt32(byte) == character.value }

    @inline(__always)
    static func != (byte: UInt8, character: Unicode.Scalar) -> Bool { UInt32(byte) != character.value }
}

extension UnsafeBufferPointer<UInt8> {
    @inline(__always)
    static var none: Bytes { Bytes(start: nil, count: 0) }

    @inline(__always)
    func part(_ start: Int, _ end: Int) -> Bytes {
        assert(0 <= start && start <= end && end <= count)
        return Bytes(start: baseAddress?.advanced(by: start), count: end &- start)
    }

    @inline(__always)
    func part(from start: Int) -> Bytes { part(start, count) }

    /// The byte at `index`, or 0 beyond the end.
    @inline(__always)
    func at(_ index: Int) -> UInt8 { index < count ? self[index] : 0 }

    @inline(__always)
    var withoutSpaces: Bytes {
        var (start, end) = (0, count)
        while start < end, self[start] <= Ascii.space { start &+= 1 }
        while start < end, self[end &- 1] <= Ascii.space { end &-= 1 }
        return part(start, end)
    }

    @inline(__always)
    func position(of byte: UInt8, from start: Int = 0) -> Int? {
        guard start < count, let base = baseAddress, let found = memchr(base + start, Int32(byte), count &- start)
        else { return nil }
        return UnsafeRawPointer(found) - UnsafeRawPointer(base)
    }

    /// The position of the next of three bytes, or `count`. Compares eight bytes at a time.
    @inline(__always)
    func position(ofAny first: UInt8, _ second: UInt8, _ third: UInt8, from start: Int) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var index = start
        while index &+ 8 <= count {
            let word = word(at: index)
            let (a, b, c) = (
                word ^ (ones &* UInt64(first)), word ^ (ones &* UInt64(second)), word ^ (ones &* UInt64(third))
            )
            var zeros: UInt64 = (a &- ones) & ~a
            zeros |= (b &- ones) & ~b
            zeros |= (c &- ones) & ~c
            zeros &= ones &<< 7
            if zeros != 0 { return index &+ (zeros.trailingZeroBitCount &>> 3) }
            index &+= 8
        }
        while index < count, self[index] != first, self[index] != second, self[index] != third { index &+= 1 }
        return index
    }

    @inline(__always)
    private func word(at index: Int) -> UInt64 {
        UInt64(littleEndian: UnsafeRawPointer(baseAddress.unsafelyUnwrapped + index).loadUnaligned(as: UInt64.self))
    }

    @inline(__always)
    func has(_ text: StaticString, at start: Int = 0) -> Bool {
        let length = text.utf8CodeUnitCount
        guard start >= 0, start &+ length <= count, let base = baseAddress else { return false }
        return memcmp(base + start, text.utf8Start, length) == 0
    }

    @inline(__always)
    func equals(_ text: StaticString) -> Bool { count == text.utf8CodeUnitCount && has(text) }

    /// - Parameter text: in lower case.
    func equalsIgnoringCase(_ text: StaticString) -> Bool {
        guard count == text.utf8CodeUnitCount else { return false }
        var index = 0
        while index < count, Ascii.lowercased(self[index]) == text.utf8Start[index] { index &+= 1 }
        return index == count
    }

    /// UTF-8, or Windows-1252 if the bytes are not valid UTF-8.
    var text: String {
        if let valid = String(validating: self, as: UTF8.self) { return valid }
        let upper = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)
        return String(String.UnicodeScalarView(map { $0 & 0xE0 == 0x80 ? upper[Int($0 & 31)] : Unicode.Scalar($0) }))
    }

    /// The beginning of `text` with secrets masked, for reports.
    func excerpt(_ limit: Int) -> String {
        var end = Swift.min(count, 1_024)
        while end > 1_020, at(end) & 0xC0 == 0x80 { end -= 1 }
        return SecretScanner.masked(part(0, end).text).shortened(toBytes: limit)
    }

    /// A hash that is the same in every process.
    @inline(__always)
    var fingerprint: UInt64 {
        var (hash, index) = (UInt64(truncatingIfNeeded: count) &* 0x9E37_79B9_7F4A_7C15, 0)
        while index &+ 8 < count {
            hash = (hash ^ word(at: index)).mixed
            index &+= 8
        }
        if count >= 8 { return (hash ^ word(at: count &- 8)).mixed }
        var rest: UInt64 = 0
        while index < count {
            rest = rest &<< 8 | UInt64(self[index])
            index &+= 1
        }
        return (hash ^ rest).mixed
    }

    /// Whether control characters show that these first bytes of a file are not text.
    var isBinary: Bool {
        let head = part(0, Swift.min(count, 2_048))
        return head.count { $0 < Ascii.tab } > 1 + head.count / 50
    }
}

extension UInt64 {
    /// One step of SplitMix64: a bijection in which every input bit affects every output bit.
    @inline(__always)
    var mixed: UInt64 {
        var value = self &+ 0x9E37_79B9_7F4A_7C15
        value = (value ^ (value &>> 30)) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ (value &>> 27)) &* 0x94D0_49BB_1331_11EB
        return value ^ (value &>> 31)
    }
}

extension String {
    func withBytes<Value>(_ body: (Bytes) -> Value) -> Value {
        var text = self
        return text.withUTF8(body)
    }
}
