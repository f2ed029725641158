import JSON

extension ChatRequest {
    /// The request with what a server must be told in words, because it has no field for it. Those that have one for
    /// any JSON object refuse a conversation in which JSON is not spoken of.
    func instructed(takesJSONSchema: Bool = true, takesAnyJSON: Bool = true) -> ChatRequest {
        switch format {
        case .text: self
        case .jsonSchema where takesJSONSchema: self
        case .json:
            takesAnyJSON && messages.contains { $0.text.contains("JSON") || $0.text.contains("json") }
                ? self : instructed("Answer with one JSON object and nothing else.")
        case .jsonSchema(_, let schema, _):
            instructed(
                "Answer with one JSON object and nothing else. It follows this JSON Schema: "
                    + String(decoding: schema.written(), as: UTF8.self))
        }
    }

    /// Added to the first system message, because some servers take no more than one.
    func instructed(_ instruction: String) -> ChatRequest {
        var request = self
        if let first = messages.first, first.role == .system {
            request.messages[0].text = first.text + "\n\n" + instruction
        } else {
            request.messages.insert(ChatMessage(.system, instruction), at: 0)
        }
        return request
    }
}
