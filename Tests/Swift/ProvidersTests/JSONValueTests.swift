import FoundationEssentials
import JSON
import Testing

@testable import Providers

@Suite("JSON on the wire")
struct JSONValueTests {
    private func read(_ text: String) -> JSONValue? { JSONValue.read(Array(text.utf8)) }

    private func foundation(_ bytes: [UInt8]) -> JSONValue? {
        try? JSONDecoder().decode(JSONValue.self, from: Data(bytes))
    }

    /// Whole numbers alike, however they were written: `1.0` is 1 to one reader and 1.0 to the other. Members sorted, because Foundation
    /// does not tell their order.
    private func plain(_ value: JSONValue?) -> JSONValue? {
        switch value {
        case .number(let number): Int(exactly: number).map(JSONValue.whole) ?? .number(number)
        case .array(let elements): .array(elements.compactMap(plain))
        case .object(let object):
            .object(
                JSONObject(
                    object.members.sorted { $0.name < $1.name }.compactMap { member in
                        plain(member.value).map { JSONObject.Member(name: member.name, value: $0) }
                    }))
        case nil, .null, .bool, .integer, .string: value
        }
    }

    @Test(
        "it is read as Foundation reads it",
        arguments: [
            "null", " true ", "false", "0", "-0", "-12", "1.5e3", "1E-2", "9223372036854775807", "9223372036854775808",
            #""a\"\\\/\b\f\n\r\t\u00e4\ud83d\udc4b""#, #"{"a":[1,{"b":null}],"":{}}"#, "[]", "[ 1 , 2 ]", "\n\n{}", "",
            " ", "01", "1.", ".5", "+1", "-", "1e", "tru", "nul", "nulll", "[1 2]", "{\"a\"}", "{\"a\":}",
            "{a:1}", "\"a", "\"\\x\"", "\"\\u12\"", "\"\n\"", "[", "{", "]", "1 2", "{}{}", "'a'", "1e999",
        ])
    func sameAsFoundation(text: String) {
        #expect(plain(read(text)) == plain(foundation(Array(text.utf8))))
    }

    @Test("what was written is read as the same value, by Foundation too")
    func roundTrip() throws {
        let value: JSONValue = [
            "b": [1, -2.5, true, .null, 1e300], "a": "\u{0}\u{1f}\"\\/\n\r\tä👋\u{2028}", "c": [:], "\n": [[]],
        ]
        let bytes = value.written()
        #expect(JSONValue.read(bytes) == value && plain(foundation(bytes)) == plain(value))
        #expect(text(["b": 1, "a": 2.0, "ä": .number(.nan)]) == #"{"b":1,"a":2,"ä":null}"#)
    }

    private func text(_ value: JSONValue) -> String { String(decoding: value.written(), as: UTF8.self) }

    @Test("damaged texts are taken and refused as by Foundation, but for broken characters, which are forgiven")
    func damaged() throws {
        let sample = Array(#"{"aa":[1,-2.5e3,"x\ny\u00e4ö"],"bb":{"cc":true,"dd":null},"ee":"👋"}"#.utf8)
        var accepted = 0
        for place in sample.indices {
            for byte in "\"\\{}[],:.0-eEunt /\n\u{1}é".utf8 {
                var bytes = sample
                bytes[place] = byte
                guard String(validating: bytes, as: UTF8.self) != nil else {
                    _ = JSONValue.read(bytes)
                    continue
                }
                let value = JSONValue.read(bytes)
                if value != nil { accepted += 1 }
                #expect(plain(value) == plain(foundation(bytes)), "\(String(decoding: bytes, as: UTF8.self))")
            }
            #expect(JSONValue.read(Array(sample[..<place])) == nil)
        }
        #expect(accepted > 100)
    }

    @Test("members stay in their order, and of two with one name the last holds")
    func order() {
        let text = #"{"z":1,"a":{"y":2,"b":3}}"#
        #expect(read(text).map(self.text) == text)
        #expect(read(#"{"a":1,"b":2,"a":3}"#).map(self.text) == #"{"b":2,"a":3}"#)
    }

    @Test("half a character does not lose the answer")
    func broken() {
        #expect(read(#""\ud83d x""#) == "\u{FFFD} x")
        #expect(read(#""\ud83d\u0041\udc4b""#) == "\u{FFFD}A\u{FFFD}")
        #expect(read("[1,]") == nil && read(#"{"a":1,}"#) == nil && read(#"{"a":1,"a":2}"#) == ["a": 2])
        #expect(JSONValue.read([0x22, 0xF0, 0x9F, 0x22]) == "\u{FFFD}")
    }

    @Test("containers in each other are read up to the limit")
    func depth() {
        func nested(_ depth: Int) -> String {
            String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
        }
        #expect(read(nested(ProviderLimits.jsonDepth)) != nil)
        #expect(read(nested(ProviderLimits.jsonDepth + 1)) == nil)
        #expect(read(String(repeating: "[", count: 1_000_000)) == nil)
        #expect(read("[\(nested(5)),\(nested(ProviderLimits.jsonDepth - 1))]") != nil)
    }
}
