import AgentRuntime
import JSON
import Testing

/// The expected texts are what release 088e496 returned for the same requests.
@Suite("Stored JSON is byte-identical to the release")
struct ReleasedBytesTests {
    private static let payloads: [(sent: String, stored: String)] = [
        (
            #""task_type":"code_analysis","title":"é\u007f\"\/\ud83d\ude42\t","parameters":{"code":"x"}"#,
            #""title":"é\u007f\"/🙂\t","#
        ),
        (
            #""task_type":"code_analysis","title":"t","parameters":{ "language" : "python", "code":"\u00e9\/\b"}"#,
            #""parameters":{ "language" : "python", "code":"\u00e9\/\b"},"#
        ),
        (
            #""task_type":"data_analysis","title":"t","#
                + #""parameters":{"data":[ {"b":1.0,"a":1e2,"c":12345678901234567890,"é":"\u00e9\/"} ]}"#,
            #""parameters":{"data":"[ {\"b\":1.0,\"a\":1e2,\"c\":12345678901234567890,\"é\":\"\\u00e9\\/\"} ]"},"#
        ),
        (
            #""task_type":"integration","title":"t","#
                + #""parameters":{"secret":"x","platform":"github","headers":{"b":"1", "a":"\/é"},"body":"{\u007f}"}"#,
            #""parameters":{"body":"{\u007f}","headers":"{\"b\":\"1\", \"a\":\"\\/é\"}","platform":"github","#
                + #""secret":"***"},"#
        ),
    ]

    @Test("task payloads and audit lines")
    func storedBytes() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        var taskID = ""
        for (sent, stored) in Self.payloads {
            let created = try await nodes.post(1, "/api/v1/tasks", #"{"auto_execute":false,\#(sent)}"#)
            taskID = try #require(JSONValue.read(Array(created.body.utf8))?["task_id"]?.stringValue, "\(created.body)")
            let read = try await nodes.get(1, "/api/v1/tasks/\(taskID)").body
            #expect(Array(read.utf8).contains(stored.utf8), "\(read)")
        }
        let audit = try await nodes.get(1, "/api/v1/audit").body
        let line =
            #","tenant":"default","actor":"operator","action":"task.create","resource":"task/\#(taskID)","#
            + #""result":"done","count":1,"address":"127.0.0.1","request_id":""#
        #expect(audit.contains(line), "\(audit)")
        #expect(audit.contains(#""details":"{\"kty\":\"EC\",\"crv\":\"P-256\",\"alg\":\"ES256\",\"use\":\"sig\","#))
    }

    @Test("values that agents store have sorted keys, whatever order they were built in")
    func sortedKeys() throws {
        let value: JSONValue = ["b": ["z": 1.0, "y": .null], "a": "é/"]
        #expect(String(decoding: try AgentJSON.encode(value), as: UTF8.self) == #"{"a":"é/","b":{"y":null,"z":1}}"#)
    }
}
