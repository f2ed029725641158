import APICore
import JSON
import Providers

/// OpenAI's `POST /v1/responses/compact`. A provider without that endpoint writes a summary instead.
struct CompactionFormat: ClientFormat {
    static let dialect = Dialect.openAIResponses
    static let operation = OriginalRequest.Operation.compaction

    private static let summaryHeading = "The earlier conversation was replaced by this summary:\n\n"

    private let responses: ResponsesFormat
    private let input: JSONNode?

    init(_ members: [JSONMember]) throws(Problem) {
        let responses = try ResponsesFormat(members)
        if responses.request.isStream { throw .badRequest("stream", "is not supported for a compaction") }
        if responses.request.chat.maximumOutputTokens != nil {
            throw .badRequest("max_output_tokens", "is not supported for a compaction")
        }
        self.responses = responses
        input = members.first { $0.name == "input" }?.value
    }

    var request: ModelRequest { responses.request }

    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("id", "resp_\(identity.id)")
                json.field("object", "response.compaction")
                json.field("created_at", identity.created)
                json.name("output")
                json.value(.array(output(summary: completion)))
                ResponsesFormat.usage(completion.usage ?? TokenUsage(input: 0, output: 0), &json)
            }
        }
    }

    /// The summary is an ordinary message, so that any provider can continue the conversation.
    private func output(summary: ChatCompletion) -> [JSONValue] {
        var items = (input?.arrayElements ?? []).map(Self.normalized)
        if let text = input?.stringValue { items = [Self.message(text)] }
        // An incomplete summary would lose a part of the conversation unnoticed.
        guard summary.finish == .stop, !summary.text.isEmpty else { return items }
        return items.filter(Self.isKept) + [Self.message(Self.summaryHeading + summary.text)]
    }

    private static func isKept(_ item: JSONValue) -> Bool {
        if item["type"] == "additional_tools" || item["type"] == "configuration_update" { return true }
        guard let role = item["role"]?.stringValue, role != "assistant" else { return false }
        return item["content"]?[0]?["text"]?.stringValue?.hasPrefix(summaryHeading) != true
    }

    /// Expands the short form of a message, which SDKs cannot read as output.
    private static func normalized(_ item: JSONNode) -> JSONValue {
        guard let role = item["role"]?.stringValue else { return JSONValue(item) }
        if let text = item["content"]?.stringValue { return message(text, role: role) }
        var item = item
        item.fill("type", with: "message")
        return JSONValue(item)
    }

    private static func message(_ text: String, role: String = "user") -> JSONValue {
        let part: JSONValue = [
            "type": .string(role == "assistant" ? "output_text" : "input_text"), "text": .string(text),
        ]
        return ["type": "message", "role": .string(role), "status": "completed", "content": [part]]
    }

    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity) {
        response.fill("id", with: .string("resp_\(identity.id)"))
        response.fill("created_at", with: .integer(identity.created))
    }

    // The protocol requires these two, although a request for a stream is rejected.

    func stream(model: String, _ identity: ResponseIdentity) -> ResponsesFormat.Stream {
        responses.stream(model: model, identity)
    }

    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> EventRelay<
        ResponsesFormat
    > {
        responses.relay(model: model, identity, restorer: restorer)
    }
}
