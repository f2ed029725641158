/// Distinguishes text from binary content, and converts UTF-16 to UTF-8.
enum TextContent {
    /// A file with a zero character among these first bytes is binary.
    static let sniffedBytes: Int = 8_192

    /// The text as UTF-8, or nil for binary content.
    static func decode(_ bytes: [UInt8]) -> [UInt8]? {
        let head: ArraySlice<UInt8> = bytes.prefix(sniffedBytes)
        guard head.contains(0) || head.starts(with: [0xFF, 0xFE]) || head.starts(with: [0xFE, 0xFF]) else {
            return bytes
        }
        guard let isLittleEndian = [true, false].first(where: { isUTF16(head, isLittleEndian: $0) }) else { return nil }
        let all: [UInt16] = units(bytes[...], isLittleEndian: isLittleEndian)
        return Array(String(decoding: all.dropFirst(all.first == 0xFEFF ? 1 : 0), as: UTF16.self).utf8)
    }

    /// Without a byte order mark, only text that is mostly ASCII is recognised.
    private static func isUTF16(_ head: ArraySlice<UInt8>, isLittleEndian: Bool) -> Bool {
        let units: [UInt16] = units(head, isLittleEndian: isLittleEndian)
        guard !units.contains(where: { $0 < 9 }) else { return false }
        return units.first == 0xFEFF || (units.count >= 4 && units.count { $0 < 127 } * 10 >= units.count * 9)
    }

    private static func units(_ bytes: ArraySlice<UInt8>, isLittleEndian: Bool) -> [UInt16] {
        stride(from: 0, to: bytes.count - 1, by: 2).map { position in
            let (first, second): (UInt16, UInt16) = (UInt16(bytes[position]), UInt16(bytes[position + 1]))
            return isLittleEndian ? first | second << 8 : first << 8 | second
        }
    }
}
