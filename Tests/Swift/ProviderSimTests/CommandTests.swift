import ArgumentParser
import Testing

@testable import provider_sim

@Suite("provider-sim")
struct CommandTests {
    @Test("what cannot be listened on or served is refused", arguments: ["", "--port 65536", "--port 0 --threads 0"])
    func refused(line: String) {
        #expect(throws: (any Error).self) { try ProviderSim.parse(line.split(separator: " ").map(String.init)) }
    }

    @Test("a port is enough")
    func accepted() throws {
        #expect(try ProviderSim.parse(["--port", "0"]).threads == 1)
    }

    @Test(
        "JSON is read as it is meant",
        arguments: [
            (#" {"a" : [1, -2.5e1, true, null, "\u00e9\ud83d\ude00\n"] } "#, #"{"a":[1,-25.0,true,null,"é😀\n"]}"#),
            ("[]", "[]"), ("\"\\\"\"", "\"\\\"\""), ("{", nil), ("[1,]", nil), ("[1 2]", nil), (#"{"a"}"#, nil),
            ("tru", nil),
            ("\"\\ud83d\"", nil), ("\"a", nil), ("1 1", nil), ("", nil), ("\"\\", nil), ("\"\\u00", nil), ("-", nil),
        ])
    func json(text: String, expected: String?) {
        #expect(JSON(text)?.text == expected)
    }

    @Test("JSON is read to its greatest depth")
    func depth() {
        func nested(_ depth: Int) -> String {
            String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
        }
        #expect(JSON(nested(Limits.jsonDepth)) != nil && JSON(nested(Limits.jsonDepth + 1)) == nil)
    }
}
