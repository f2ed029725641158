/// JSON text that stays text.
public enum RawJSON {
    /// A member of the object that `text` is, as it stands there, without reading the rest into values. Only for text that
    /// is known to be JSON without white space before colons, as `JSONWriter` writes it: nothing is checked.
    public static func member(_ name: String, of text: [UInt8]) -> ArraySlice<UInt8>? {
        let name = Array(name.utf8)
        let place = text.withUnsafeBufferPointer { range(of: name, in: $0) }
        return place.map { text[$0] }
    }

    private static func range(of name: [UInt8], in text: UnsafeBufferPointer<UInt8>) -> Range<Int>? {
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
    private static func endOfString(from content: Int, in text: UnsafeBufferPointer<UInt8>) -> Int {
        var position = content
        while position < text.count, text[position] != UInt8(ascii: "\"") {
            position += text[position] == UInt8(ascii: "\\") ? 2 : 1
        }
        return position
    }
}
