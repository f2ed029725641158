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

    /// Leaves one system message, at the start, because many chat templates accept no other. One that follows the
    /// model's first turn stays in its place as text: moving it would change the prefix that the provider has cached.
    mutating func mergeSystemMessages() {
        guard messages.dropFirst().contains(where: { $0.role == .system }) else { return }
        let opening = messages.prefix { $0.role != .assistant }
        let instructions = opening.filter { $0.role == .system }.map(\.text)
        var merged = opening.filter { $0.role != .system }
        if !instructions.isEmpty { merged.insert(ChatMessage(.system, instructions.joined(separator: "\n\n")), at: 0) }
        var pending: [ContentPart] = []
        for position in opening.count..<messages.count {
            let message = messages[position]
            if message.role != .system {
                merged.append(message)
            } else if !message.text.isBlank {
                pending.append(.text("<system>\n\(message.text)\n</system>"))
            }
            // Nothing may come between a call and its result, and some templates reject two user messages in a row.
            guard !pending.isEmpty, position + 1 == messages.count || messages[position + 1].role == .assistant else {
                continue
            }
            if merged.last?.role != .user {
                merged.append(ChatMessage(.user, ""))
                merged[merged.count - 1].parts = []
            }
            merged[merged.count - 1].parts += pending
            pending = []
        }
        messages = merged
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
