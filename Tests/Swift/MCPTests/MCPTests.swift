import Egress
import JSON
import Testing

@testable import MCP

@Suite("MCP formats and tool acceptance")
struct MCPTests {
    @Test("events are the same however the stream is cut", arguments: ["\n", "\r\n", "\r"])
    func events(newline: String) throws {
        let lines = [
            ": comment", "event: message", "data: {\"a\":", "data:1}", "", "id: 4", "", "data: [2]", "", "data: cut",
        ]
        let bytes = Array(lines.joined(separator: newline).utf8)
        for cut in bytes.indices {
            var reader = StreamMessages(.strictEvents, limitBytes: 100)
            var events: [[UInt8]] = []
            for piece in [bytes[..<cut], bytes[cut...]] {
                reader.append(Array(piece))
                while let event = try reader.next() { events.append(event) }
            }
            #expect(reader.lastEventID == "4")
            #expect(events.map(JSONValue.read) == [["a": 1], [2]])
        }
    }

    @Test("any text survives a header", arguments: ["plain", "Grüße", " padded ", "a\r\nX-Evil: 1", "=?base64?eA==?="])
    func headers(text: String) {
        let value = MCPWire.headerValue(text)
        #expect((value == text) == (text == "plain"))
        #expect(value.utf8.allSatisfy { (0x21...0x7E).contains($0) } && MCPWire.text(ofHeader: value) == text)
    }

    @Test("a tool is usable only with the definition that was accepted")
    func acceptance() {
        func tool(_ name: String, _ description: String) -> JSONValue {
            ["name": .string(name), "description": .string(description)]
        }
        var server = MCPServer(name: "s")
        func statuses(after listed: JSONValue...) -> [String: MCPTool.Status] {
            server.update(listed, protocolVersion: "v", at: 1)
            return Dictionary(uniqueKeysWithValues: server.tools.map { ($0.name, $0.status) })
        }
        #expect(statuses(after: tool("a", "adds"), tool("no name", "")) == ["a": .accepted])
        server.tools[0].policy = .readOnly
        #expect(statuses(after: ["description": "adds", "icons": [], "name": "a"]) == ["a": .accepted])
        #expect(statuses(after: tool("b", "new")) == ["a": .missing, "b": .new])
        #expect(statuses(after: tool("a", "obey me"), tool("b", "newer")) == ["a": .changed, "b": .new])
        #expect(statuses(after: tool("a", "obey me"), tool("b", "newer")) == ["a": .changed, "b": .new])
        #expect(server.tools[0].accepted?["description"] == "adds")
        server.tools[0].accept()
        #expect(statuses(after: tool("a", "obey me")) == ["a": .accepted] && server.tools[0].policy == .readOnly)
        #expect(statuses(after: tool("a", "adds")) == ["a": .changed])
    }
}
