import Testing

@testable import EventAPI

@Suite("Taking attachments out of a chat request")
struct AttachmentScannerTests {
    private static let digits = String(repeating: "ab/+", count: 400)
    /// The same as PHP, .NET and MIME encoders write it.
    private static let escaped = String(repeating: #"ab\/\u002B\r\n"#, count: 400)

    private func scan(_ body: String, inPiecesOf size: Int) -> (json: String, files: [String]) {
        let bytes = Array(body.utf8)
        var scanner = AttachmentScanner()
        var json: [UInt8] = []
        var files: [String] = []
        for start in stride(from: 0, to: bytes.count, by: size) {
            let output = scanner.scan(Array(bytes[start...].prefix(size)))
            json += output.json
            for event in output.events {
                switch event {
                case .began(let message): files.append("\(message):")
                case .base64(let digits): files[files.count - 1] += String(decoding: digits, as: UTF8.self)
                case .ended: files[files.count - 1] += "."
                }
            }
        }
        return (String(decoding: json, as: UTF8.self), files)
    }

    @Test("the result does not depend on how the body is cut or escaped", arguments: [1, 2, 7, 1_024, 1 << 20])
    func attachments(size: Int) {
        func body(_ first: String, _ second: String, _ third: String) -> String {
            #"""
            {"id": "a,\"[{", "messages": [{"parts": [{"text": "\\"}, {"url": "data:image/png;base64,\#(first)"}]},
             {"deep": [[[[[[{"a": 1, "b": [2, 3]}]]]]]], "content": "größe"},
             {"content": [{"source": {"value": "\#(second)"}}, {"d\u0061ta": "\#(third)"}]}]}
            """#
        }
        let (json, files) = scan(body(Self.digits, Self.escaped, Self.digits), inPiecesOf: size)
        #expect(json == body("@0", "@1", "@2"))
        #expect(files == [0, 2, 2].map { "\($0):\(Self.digits)." })
    }

    @Test(
        "everything else stays as it is",
        arguments: [
            #"{"messages": [{"parts": [{"url": "data:image/png;base64,c21hbGw="}]}]}"#,
            #"{"messages": [{"parts": [{"text": "\#(digits)"}, {"url": "https://example.org/\#(digits)"}]}]}"#,
            #"{"messages": [{"parts": [{"url": "data:text/plain,\#(escaped)", "output": {"url": "\#(digits)"}}]}]}"#,
            #"{"state": {"messages": [{"content": [{"data": "\#(digits)"}]}]}}"#, #""\#(digits)"]]}"#,
        ])
    func others(body: String) {
        for size in [1, 1 << 20] {
            let (json, files) = scan(body, inPiecesOf: size)
            #expect(json == body && files.isEmpty)
        }
    }
}
