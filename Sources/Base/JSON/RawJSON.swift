/// JSON text that stays text.
public enum RawJSON {
    /// A member of the object that `text` is, as it stands there, without reading the rest into values. Only for text that
    /// is known to be JSON without white space before colons, as `JSONWriter` writes it: nothing is checked.
    public static func member(_ name: String, of text: [UInt8]) -> ArraySlice<UInt8>? {
        var name = name
        let place = name.withUTF8 { wanted in text.withUnsafeBufferPointer { range(of: wanted, in: $0) } }
        return place.map { text[$0] }
    }

    /// The elements of an array, with any white space around them. The text must be a valid JSON array.
    public static func elements(of array: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        array.withUnsafeBufferPointer(rangesOfElements).map { array.dropFirst($0.lowerBound).prefix($0.count) }
    }

    private static func rangesOfElements(in text: UnsafeBufferPointer<UInt8>) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var position = 0
        var depth = 0
        var start = 0
        while position < text.count {
            let byte = text[position]
            if depth == 1, byte == UInt8(ascii: ",") || byte == UInt8(ascii: "]") {
                if text[start..<position].contains(where: { $0 > 0x20 }) { ranges.append(start..<position) }
                start = position + 1
            }
            switch byte {
            case UInt8(ascii: "\""): position = endOfString(from: position + 1, in: text)
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                depth += 1
                if depth == 1 { start = position + 1 }
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            default: break
            }
            position += 1
        }
        return ranges
    }

    /// The same text, except for the strings that `change` changes. The names of members stay. Nothing is checked.
    public static func replacingStrings(in text: [UInt8], with change: (String) -> String) -> [UInt8] {
        var result: [UInt8] = []
        var copied = 0
        var position = 0
        while let opening = text[position...].firstIndex(of: UInt8(ascii: "\"")) {
            let closing = text.withUnsafeBufferPointer { endOfString(from: opening + 1, in: $0) }
            guard closing < text.count else { break }
            position = closing + 1
            let isName = text[position...].first { $0 > 0x20 } == UInt8(ascii: ":")
            guard !isName, let original = decoded(text[opening...closing]) else { continue }
            let changed = change(original)
            guard Array(changed.utf8) != Array(original.utf8) else { continue }
            result += text[copied..<opening]
            result += JSONValue.string(changed).written()
            copied = position
        }
        return copied == 0 ? text : result + text[copied...]
    }

    private static func decoded(_ literal: ArraySlice<UInt8>) -> String? {
        guard literal.contains(UInt8(ascii: "\\")) else {
            return String(decoding: literal.dropFirst().dropLast(), as: UTF8.self)
        }
        return (try? JSONReader.read(Array(literal), limits: .lenient))?.stringValue
    }

    private static func range(of name: UnsafeBufferPointer<UInt8>, in text: UnsafeBufferPointer<UInt8>) -> Range<Int>? {
        var position = 0
        var depth = 0
        var start: Int?
        while position < text.count {
            switch text[position] {
            case UInt8(ascii: "\""):
                let content = position + 1
                position = endOfString(from: content, in: text)
                guard depth == 1, start == nil, position + 1 < text.count else { break }
                if text[position + 1] == UInt8(ascii: ":"), text[content..<position].elementsEqual(name) {
                    position += 1
                    start = position + 1
                }
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                if depth == 1, let start { return start..<position }
                depth -= 1
            case UInt8(ascii: ","):
                if depth == 1, let start { return start..<position }
            default: break
            }
            position += 1
        }
        return nil
    }

    /// The place of the closing quote.
    static func endOfString(from content: Int, in text: UnsafeBufferPointer<UInt8>) -> Int {
        var position = endOfPlainText(from: content, in: text)
        while position < text.count, text[position] != UInt8(ascii: "\"") {
            position += text[position] == UInt8(ascii: "\\") ? 2 : 1
            position = endOfPlainText(from: position, in: text)
        }
        return position
    }

    /// The place of the first quote, backslash or control character, or the end of the text.
    static func endOfPlainText(from start: Int, in text: UnsafeBufferPointer<UInt8>) -> Int {
        let quote = UInt8(ascii: "\"")
        let backslash = UInt8(ascii: "\\")
        var position = start
        while position + 8 <= text.count {
            let word = UnsafeRawBufferPointer(text).loadUnaligned(fromByteOffset: position, as: UInt64.self)
            if word.hasByte(below: 0x20) || word.hasByte(quote) || word.hasByte(backslash) { break }
            position += 8
        }
        while position < text.count, text[position] >= 0x20, text[position] != quote, text[position] != backslash {
            position += 1
        }
        return position
    }
}

extension UInt64 {
    private init(eachByte byte: UInt8) { self = UInt64(byte) &* 0x0101_0101_0101_0101 }

    fileprivate func hasByte(_ byte: UInt8) -> Bool { (self ^ UInt64(eachByte: byte)).hasByte(below: 1) }

    /// The subtraction sets the top bit of such a byte. The limit is at most 128.
    fileprivate func hasByte(below limit: UInt8) -> Bool {
        (self &- UInt64(eachByte: limit)) & ~self & UInt64(eachByte: 0x80) != 0
    }
}
