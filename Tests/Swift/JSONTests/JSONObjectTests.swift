import JSON
import Testing

@Suite("JSON objects")
struct JSONObjectTests {
    @Test("members keep their order, and equality ignores it", arguments: [2, 12, 13, 500])
    func order(count: Int) {
        let members = (0..<count).map { JSONObject.Member(name: "m\($0)", value: .integer(Int64($0))) }
        let (forward, backward) = (JSONObject(members), JSONObject(members.reversed()))
        #expect(forward.members == members && backward.members == members.reversed())
        #expect(forward == backward && forward.hashValue == backward.hashValue)
        #expect(forward != JSONObject(Array(members.dropLast())))
        #expect(members.allSatisfy { backward[$0.name] == $0.value } && forward["other"] == nil)
    }

    @Test("the last of two members with one name is kept", arguments: [2, 12, 13, 500])
    func duplicates(count: Int) {
        let members = (0..<count).map { JSONObject.Member(name: "m\($0)", value: .null) }
        let object = JSONObject(members + [JSONObject.Member(name: "m0", value: "last")])
        #expect(object.members.count == count && object["m0"] == "last" && object["m1"] == .null)
    }

    @Test(
        "lenient reading repairs what strict reading refuses",
        arguments: [
            (#"["\ud83d"]"#, ["\u{FFFD}"]), (#"["\ud83d\u0041"]"#, ["\u{FFFD}A"]), (#"["\udc00"]"#, ["\u{FFFD}"]),
            (#"["\u0000"]"#, ["\0"]), (#"{"a":1,"a":2}"#, ["a": 2]),
        ] as [(String, JSONValue)])
    func lenient(text: String, repaired: JSONValue) {
        #expect(JSONValue.read(Array(text.utf8)) == repaired)
        #expect(throws: JSONError.self) { try JSONReader.read(Array(text.utf8)) }
    }
}
