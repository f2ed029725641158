import JSON
import Testing

@Suite("JSON that stays text")
struct OpaqueTextTests {
    private func read(_ text: String) throws -> JSONNode {
        var limits = JSONLimits(stringBytes: 8, values: 4)
        limits.opaqueMembers = ["value"]
        return try JSONReader.read(Array(text.utf8), limits: limits)
    }

    @Test("an opaque member is checked, and the limits apply only around it")
    func opaque() throws {
        let text = #"{"value":[1,2,3,{"a":"a long \u0000 text"}],"name":"n"}"#
        let node = try read(text)
        #expect(node["value"]?.range == 9..<(text.utf8.count - 12) && node["name"]?.stringValue == "n")
        // Swift takes these two names for equal, and other languages do not.
        #expect(throws: Never.self) { try read(#"{"value":{"\u00e9":1,"e\u0301":2}}"#) }
        for invalid in [#"{"value":[1,]}"#, #"{"value":1,"name":"a long text"}"#, #"{"name":{"value":"a long text"}}"#]
        {
            #expect(throws: JSONError.self) { try read(invalid) }
        }
    }

    @Test("every byte of a string is recognized at every position in a word", arguments: 0..<17)
    func positions(position: Int) {
        let head = String(repeating: "a", count: position)
        let tail = String(repeating: "é", count: 9)
        func parsed(_ middle: [UInt8]) -> String? {
            try? JSONReader.read(Array("\"\(head)".utf8) + middle + "\(tail)\"".utf8, limits: JSONLimits()).stringValue
        }
        for byte in UInt8.min...UInt8.max {
            let isPlain = (0x20..<0x80).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
            #expect(parsed([byte]) == (isPlain ? "\(head)\(Unicode.Scalar(byte))\(tail)" : nil))
        }
        #expect(parsed(Array(#"\"\#(head)\\"#.utf8)) == "\(head)\"\(head)\\\(tail)")
    }

    @Test(
        "an array is split at its own commas only",
        arguments: [
            ("[]", []), ("[ \n]", []), ("[1]", ["1"]),
            (#"[{"a":[1,2]}, "\"],[",[[]] ]"#, [#"{"a":[1,2]}"#, #" "\"],[""#, "[[]] "]),
        ] as [(String, [String])])
    func elements(text: String, expected: [String]) {
        let elements = RawJSON.elements(of: Array("xx\(text)".utf8).dropFirst(2))
        #expect(elements.map { String(decoding: $0, as: UTF8.self) } == expected)
    }

    @Test(
        "only the strings that change are rewritten",
        arguments: [
            (#"{"a" : [1.50, "b\/", "a"], "c": "\u0061"}"#, #"{"a" : [1.50, "b\/", "\"x\""], "c": "\"x\""}"#),
            (#""a""#, #""\"x\"""#), (#"["\"a", "a"#, #"["\"a", "a"#),
        ])
    func replacing(text: String, expected: String) {
        let result = RawJSON.replacingStrings(in: Array(text.utf8)) { $0 == "a" ? #""x""# : $0 }
        #expect(String(decoding: result, as: UTF8.self) == expected)
    }
}
