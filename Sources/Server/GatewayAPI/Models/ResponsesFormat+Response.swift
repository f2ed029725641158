import APICore
import APISupport
import JSON
import Providers

extension ResponsesFormat {
    /// An element of a response's `output`.
    enum Item {
        case reasoning(String)
        case text(String)
        case refusal(String)
        case call(ToolCall)
    }

    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8] {
        var items: [Item] = completion.reasoning.map { [.reasoning($0)] } ?? []
        if !completion.text.isEmpty || !completion.hasContent { items.append(.text(completion.text)) }
        if let refusal = completion.refusal { items.append(.refusal(refusal)) }
        items += completion.toolCalls.map(Item.call)
        return JSONWriter.document(capacity: completion.text.utf8.count + 1024) { json in
            json.object { write(items, of: completion, status: Self.status(completion.finish), identity, to: &$0) }
        }
    }

    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity) {
        response.fill("id", with: .string("resp_\(identity.id)"))
        response.fill("object", with: "response")
        response.fill("created_at", with: .integer(identity.created))
        response.fill("model", with: .string(completion.model))
    }

    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> EventRelay<
        ResponsesFormat
    > {
        EventRelay(self, model: model, identity, restorer: restorer)
    }

    static func error(_ problem: Problem) -> JSONValue {
        ["code": .string(problem.responsesErrorCode), "message": .string(problem.detail ?? problem.code.title)]
    }

    /// The free text of a call to a custom tool.
    static func input(of call: ToolCall) -> String {
        JSONValue.read(Array(call.arguments.utf8))?["input"]?.stringValue ?? call.arguments
    }

    static func status(_ finish: FinishReason) -> String {
        finish == .length || finish == .contentFilter ? "incomplete" : "completed"
    }

    static func id(of item: Item, at index: Int, _ identity: ResponseIdentity) -> String {
        let prefix =
            switch item {
            case .reasoning: "rs"
            case .text, .refusal: "msg"
            case .call: "fc"
            }
        return "\(prefix)_\(identity.id)_\(index)"
    }

    /// The members of the response object.
    func write(
        _ items: [Item], of completion: ChatCompletion, status: String, failure: Problem? = nil,
        _ identity: ResponseIdentity, to json: inout JSONWriter
    ) {
        json.field("id", "resp_\(identity.id)")
        json.field("object", "response")
        json.field("created_at", identity.created)
        json.field("model", completion.model)
        json.field("status", status)
        json.name("error")
        json.value(failure.map(Self.error) ?? .null)
        json.name("incomplete_details")
        let reason = completion.finish == .length ? "max_output_tokens" : "content_filter"
        json.value(status == "incomplete" ? ["reason": .string(reason)] : .null)
        json.name("output")
        json.array(of: items.enumerated()) { json, element in
            json.object { write(element.element, at: element.offset, isDone: true, identity, to: &$0) }
        }
        for name in ["parallel_tool_calls", "tool_choice", "tools"] {
            json.name(name)
            json.value(echoed[name] ?? .null)
        }
        json.field("store", false)
        if let usage = completion.usage { Self.usage(usage, &json) }
    }

    static func usage(_ usage: TokenUsage, _ json: inout JSONWriter) {
        json.field(
            "usage",
            object: { json in
                json.field("input_tokens", usage.input)
                json.field("output_tokens", usage.output)
                json.field("total_tokens", usage.input + usage.output)
                json.field(
                    "input_tokens_details",
                    object: { json in
                        json.field("cached_tokens", usage.cachedInput ?? 0)
                        json.field("cache_write_tokens", usage.cacheWrite ?? 0)
                    })
                json.field("output_tokens_details", object: { $0.field("reasoning_tokens", usage.reasoning ?? 0) })
            })
    }

    /// - Parameter isDone: false for the item as a stream announces it, without content.
    func write(_ item: Item, at index: Int, isDone: Bool, _ identity: ResponseIdentity, to json: inout JSONWriter) {
        json.field("id", Self.id(of: item, at: index, identity))
        switch item {
        case .reasoning:
            json.field("type", "reasoning")
            json.name("summary")
            json.value(isDone ? [Self.part(item)] : [])
            return
        case .text, .refusal:
            json.field("type", "message")
            json.field("role", "assistant")
            json.name("content")
            json.value(isDone ? [Self.part(item)] : [])
        case .call(let call):
            let wrapped = wrappedTools[call.name]
            json.field("call_id", call.id)
            json.field("name", wrapped?.name ?? call.name)
            if let namespace = wrapped?.namespace { json.field("namespace", namespace) }
            if wrapped?.isCustom == true {
                json.field("type", "custom_tool_call")
                json.field("input", isDone ? Self.input(of: call) : "")
            } else {
                json.field("type", "function_call")
                json.field("arguments", isDone ? call.arguments : "")
            }
        }
        var status = isDone ? "completed" : "in_progress"
        if isDone, case .call(let call) = item, JSONValue.read(Array(call.arguments.utf8)) == nil {
            status = "incomplete"
        }
        json.field("status", status)
    }

    /// The item's one content part.
    static func part(_ item: Item) -> JSONValue {
        switch item {
        case .reasoning(let text): ["type": "summary_text", "text": .string(text)]
        case .text(let text): ["type": "output_text", "text": .string(text), "annotations": [], "logprobs": []]
        case .refusal(let text): ["type": "refusal", "refusal": .string(text)]
        case .call: .null
        }
    }
}
