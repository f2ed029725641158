/// JSON for a reader of YAML.
public enum JSONText {
    /// The same text with characters such as 👉 written as themselves.
    ///
    /// JSON may escape them in two halves, `\ud83d\udc49`, and many programs do. That is the one thing in JSON that
    /// YAML does not know. Text that does not begin as JSON does is left alone.
    public static func withWholeCharacters(_ bytes: [UInt8]) -> [UInt8] {
        guard let first = bytes.first(where: { !Ascii.isSpace($0) }),
            [Ascii.openBrace, Ascii.openBracket].contains(first)
        else {
            return bytes
        }
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count)
        var position = 0
        while position < bytes.count {
            guard bytes[position] == Ascii.backslash, position + 1 < bytes.count else {
                text.append(bytes[position])
                position += 1
                continue
            }
            if let high = half(in: bytes, at: position), (0xD800..<0xDC00).contains(high),
                let low = half(in: bytes, at: position + 6), (0xDC00..<0xE000).contains(low),
                let scalar = Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00))
            {
                text += Array(String(Character(scalar)).utf8)
                position += 12
            } else {
                // The sign behind a backslash belongs to it, another backslash too.
                text += bytes[position...(position + 1)]
                position += 2
            }
        }
        return text
    }

    /// The number of `\uXXXX`.
    private static func half(in bytes: [UInt8], at position: Int) -> UInt32? {
        guard position + 6 <= bytes.count, bytes[position] == Ascii.backslash, bytes[position + 1] == 117 else {
            return nil
        }
        return UInt32(String(decoding: bytes[(position + 2)..<(position + 6)], as: UTF8.self), radix: 16)
    }
}
