import Testing

@testable import TextEncoding

@Suite("Texts as bytes")
struct TextEncodingTests {
    @Test("a cut text is the longest beginning of whole characters that fits")
    func cut() {
        let text = "aé漢😀\u{301}z"
        for limit in 0...text.utf8.count + 1 {
            let cut = text.cut(toBytes: limit)
            let next = text.unicodeScalars.dropFirst(cut.unicodeScalars.count).first
            #expect(text.unicodeScalars.starts(with: cut.unicodeScalars) && cut.utf8.count <= limit)
            #expect(next.map { cut.utf8.count + String($0).utf8.count > limit } ?? (cut == text))
        }
    }

    @Test("a trimmed text has no white space around it, and all that was in it")
    func trimmed() {
        for (text, trimmed) in [("", ""), (" \t\r\n", ""), ("a", "a"), ("\n a  b\t", "a  b"), ("é ", "é")] {
            #expect(text.trimmed == trimmed)
            #expect(text[...].trimmed == trimmed)
        }
    }

    @Test("hexadecimal digits stand for the bytes that they are made of, and nothing else stands for any")
    func hexadecimal() {
        let bytes = (0...255).map { UInt8($0) }
        let text = Hexadecimal.text(bytes)
        #expect(text.hasPrefix("000102") && text.hasSuffix("fdfeff"))
        #expect(Hexadecimal.bytes(text) == bytes && Hexadecimal.bytes(text.uppercased()) == bytes)
        #expect(Hexadecimal.text(UInt64(0xAB)) == "00000000000000ab")
        for wrong in ["", "a", "0x", "+f", " 1", "１１"] { #expect(Hexadecimal.bytes(wrong) == nil) }
    }
}
