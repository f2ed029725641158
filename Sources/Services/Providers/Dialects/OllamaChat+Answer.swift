import JSON

extension OllamaChat {
    static func completion(_ answer: JSONValue) -> ChatCompletion? {
        guard let message = answer["message"], case .object = message, answer["done"] != false else { return nil }
        var stream = OllamaStream()
        var completion = ChatCompletion()
        completion.finish = .missing
        for event in stream.receive(answer) { completion.append(event) }
        return completion
    }

    static func embeddings(_ answer: JSONValue) -> Embeddings? {
        guard let rows = answer["embeddings"]?.arrayValue else { return nil }
        let vectors = rows.compactMap(\.vector)
        guard vectors.count == rows.count else { return nil }
        return Embeddings(vectors: vectors, model: answer["model"]?.stringValue ?? "", usage: usage(answer))
    }

    static func stream() -> any WireStream { OllamaStream() }

    /// A prompt that was answered from the model's cache has no count.
    static func usage(_ answer: JSONValue) -> TokenUsage? {
        let input = answer["prompt_eval_count"]?.integer
        let output = answer["eval_count"]?.integer
        guard input != nil || output != nil else { return nil }
        return TokenUsage(input: input ?? 0, output: output ?? 0)
    }
}

/// The stream: a line for each piece, in the form of a whole answer; the last one is `done`.
private struct OllamaStream: WireStream {
    private var calls = ToolCallNumbers()
    private var hasCalls = false
    private(set) var isComplete = false
    var hasFinished: Bool { isComplete }

    mutating func receive(_ line: JSONValue) -> [ChatEvent] {
        var events: [ChatEvent] = []
        if let model = line["model"]?.stringValue { events.append(.model(model)) }
        let message = line["message"]
        if let thought = message?["thinking"]?.stringValue, !thought.isEmpty { events.append(.reasoning(thought)) }
        if let text = message?["content"]?.stringValue, !text.isEmpty { events.append(.text(text)) }
        for call in message?["tool_calls"]?.arrayValue ?? [] {
            hasCalls = true
            events.append(
                .toolCall(
                    index: calls.next(), id: call["id"]?.stringValue ?? "",
                    name: call["function"]?["name"]?.stringValue,
                    arguments: call["function"]?["arguments"]?.asArguments ?? "{}"))
        }
        if line["done"] == true {
            isComplete = true
            events.append(.finish(finish(line["done_reason"]?.stringValue)))
            if let usage = OllamaChat.usage(line) { events.append(.usage(usage)) }
        }
        return events
    }

    private func finish(_ reason: String?) -> FinishReason {
        switch reason {
        case nil, "stop": hasCalls ? .toolCalls : .stop
        case "length": .length
        case let other?: .other(other)
        }
    }
}
