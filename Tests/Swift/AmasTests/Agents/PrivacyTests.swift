import AgentRuntime
import Foundation
import JSON
import LoopbackClient
import Testing

/// Each place that texts leave a real node for.
@Suite("Privacy of a node")
struct PrivacyTests {
    private static let card = "4111111111111111"

    private func run(
        _ settings: String..., body: (TestNodes, AgentNode, ModelStandIn) async throws -> Void
    ) async throws {
        let model = try await ModelStandIn()
        let nodes = try await TestNodes(1)
        try await AgentNode.run(nodes, model.settings(keyFile: nodes.folder + "/api-key") + settings) { node in
            try await body(nodes, node, model)
        }
    }

    private func text(_ value: JSONValue) throws -> String {
        String(decoding: try AgentJSON.encode(value), as: UTF8.self)
    }

    @Test("a provider is sent no card number, wherever it stands in a request, and also for a stream")
    func prompts() async throws {
        try await run { nodes, _, model in
            for isStream in [false, true] {
                try await model.say([["text": "Yes."]])
                let body = """
                    {"model": "auto", "stream": \(isStream),
                     "messages": [{"role": "user", "content": "Charge \(Self.card) of john@example.com."}],
                     "tools": [{"type": "function", "function": {
                        "name": "charge", "description": "Charges \(Self.card).",
                        "parameters": {"type": "object", "properties": {"card": {"enum": ["\(Self.card)"]}}}}}]}
                    """
                #expect(try await nodes.post(1, "/v1/chat/completions", body).status == 200)
                let sent = try await model.lastRequest()
                #expect(sent["stream"] == .bool(isStream))
                let content = sent["messages"]?.arrayValue?.last?["content"]?.stringValue
                #expect(content?.replacing(/:[0-9a-f]{16}>/, with: ">") == "Charge <CREDIT_CARD> of john@example.com.")
                #expect(try !text(sent).contains(Self.card))
            }
        }
    }

    @Test("redaction keeps a tool result valid JSON, and is reported in a header")
    func json() async throws {
        try await run { nodes, _, model in
            try await model.say([["text": "Yes."]])
            let body = #"{"input": "{\"id\":\#(Self.card),\"paid_with\":\#(Self.card)}"}"#
            let connection = try await RawConnection.open(port: try #require(URL(string: nodes.url(1))?.port))
            defer { connection.close() }
            let reply = try await connection.request("POST", "/v1/responses", body: body, key: TestNodes.key)
            #expect(reply.headers["x-amas-redacted"] == "true")
            let sent = try await model.lastRequest()["messages"]?.arrayValue?.last?["content"]
            #expect(
                sent?.stringValue?.replacing(/:[0-9a-f]{16}:N>/, with: ">")
                    == #"{"id":\#(Self.card),"paid_with":"<CREDIT_CARD>"}"#)
        }
    }

    @Test("what an agent has read is in its question to a model, and in what is kept of it, without card numbers")
    func agents() async throws {
        let answer = #"""
            {"summary": "One call is dangerous.", "report": "See below.", "recommendations": [], "key_findings": [],
             "confidence": 0.5}
            """#
        try await run("privacy.class=confidential") { nodes, node, model in
            let code = "eval(x)  # TODO charge \(Self.card)\n"
            try Data(code.utf8).write(to: URL(fileURLWithPath: nodes.folder + "/workspace/a.py"))
            try await model.say([["text": .string(answer)]])
            let task = try await node.complete(Assignment(agent: "code_analysis", target: ".")).task
            let (asked, kept) = (try text(try await model.lastRequest()), try text(task))
            #expect(asked.contains("<CREDIT_CARD>") && !asked.contains(Self.card))
            #expect(kept.contains("[CREDIT_CARD]") && !kept.contains(Self.card))
        }
    }

    @Test("a node's log names nobody, whatever people have written")
    func log() async throws {
        try await run { nodes, node, _ in
            let reason = #"{"reason": "john@example.com has charged \#(Self.card)"}"#
            let path = "/api/v1/agents/ai-providers/\(ModelStandIn.provider)/disable"
            let status = try await nodes.post(1, path, reason).status
            #expect(status == 200)
            #expect(await TestNodes.eventually { node.log.contains("has charged") })
            #expect(!node.log.contains("john@") && !node.log.contains(Self.card))
        }
    }
}
