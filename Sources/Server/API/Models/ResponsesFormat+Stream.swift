import APICore
import JSON
import Providers

extension ResponsesFormat {
    func stream(model: String, _ identity: ResponseIdentity) -> Stream {
        Stream(format: self, identity: identity, model: model)
    }

    /// Text is sent as it arrives. Tool calls are sent at the end: providers interleave them, and items cannot overlap.
    struct Stream: StreamEncoder {
        private let format: ResponsesFormat
        private let identity: ResponseIdentity
        /// All but the text, which is in the items.
        private var completion = ChatCompletion()
        private var finished: [Item] = []
        /// The item that receives text, with how to make it from its text.
        private var open: (kind: TextKind, text: String)?
        private var sequence: Int = 0
        private var output: [UInt8] = []

        private enum TextKind: String {
            case reasoning = "reasoning_summary_text"
            case text = "output_text"
            case refusal

            var partEvent: String { self == .reasoning ? "reasoning_summary_part" : "content_part" }

            func item(_ text: String) -> Item {
                switch self {
                case .reasoning: .reasoning(text)
                case .text: .text(text)
                case .refusal: .refusal(text)
                }
            }
        }

        fileprivate init(format: ResponsesFormat, identity: ResponseIdentity, model: String) {
            self.format = format
            self.identity = identity
            completion.model = model
            for name in ["created", "in_progress"] { sendResponse(name, status: "in_progress") }
        }

        mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
            for event in events {
                switch event {
                case .text(let more): append(more, .text)
                case .reasoning(let more): append(more, .reasoning)
                case .refusal(let more): append(more, .refusal)
                case .toolCall, .model, .usage, .finish: completion.append(event)
                }
            }
            return takeOutput()
        }

        mutating func end(usage: TokenUsage) -> [UInt8] {
            if finished.isEmpty, open?.kind ?? .reasoning == .reasoning, completion.toolCalls.isEmpty {
                append("", .text)
            }
            closeText()
            for call in completion.toolCalls {
                sendItem(.call(call), isDone: false)
                if format.wrappedTools[call.name]?.isCustom != true {
                    send("function_call_arguments.delta", about: .call(call)) { $0.field("delta", call.arguments) }
                    send("function_call_arguments.done", about: .call(call)) { json in
                        json.field("name", call.name)
                        json.field("arguments", call.arguments)
                    }
                }
                sendItem(.call(call), isDone: true)
            }
            completion.usage = usage
            let status = ResponsesFormat.status(completion.finish)
            sendResponse(status, status: status)
            return takeOutput()
        }

        /// Some clients raise only on `error`, and others read only `response.failed`.
        mutating func fail(_ problem: Problem) -> [UInt8] {
            sendResponse("failed", status: "failed", failure: problem)
            output.appendEvent("error") { [sequence] json in
                json.field("sequence_number", sequence)
                json.field("code", problem.code.rawValue)
                json.field("message", problem.detail)
                problem.openAIError(&json)
            }
            return takeOutput()
        }

        private mutating func append(_ more: String, _ kind: TextKind) {
            if open?.kind != kind {
                closeText()
                open = (kind, "")
                sendItem(kind.item(""), isDone: false)
                sendPart(kind, "", "added")
            }
            open?.text += more
            send("\(kind.rawValue).delta", about: kind.item("")) { json in
                json.field("delta", more)
                if kind == .text { json.field("logprobs", array: { _ in }) }
            }
        }

        private mutating func closeText() {
            guard let (kind, text) = open else { return }
            open = nil
            send("\(kind.rawValue).done", about: kind.item("")) { json in
                json.name(kind == .refusal ? "refusal" : "text")
                json.string(text)
                if kind == .text { json.field("logprobs", array: { _ in }) }
            }
            sendPart(kind, text, "done")
            sendItem(kind.item(text), isDone: true)
        }

        private mutating func sendPart(_ kind: TextKind, _ text: String, _ step: String) {
            send("\(kind.partEvent).\(step)", about: kind.item("")) { json in
                json.name("part")
                json.value(ResponsesFormat.part(kind.item(text)))
            }
        }

        private mutating func sendItem(_ item: Item, isDone: Bool) {
            send(isDone ? "output_item.done" : "output_item.added") { [format, identity, index = finished.count] json in
                json.field("output_index", index)
                json.field("item", object: { format.write(item, at: index, isDone: isDone, identity, to: &$0) })
            }
            if isDone { finished.append(item) }
        }

        private mutating func sendResponse(_ name: String, status: String, failure: Problem? = nil) {
            send(name) { [format, identity, finished, completion] json in
                json.field(
                    "response",
                    object: {
                        format.write(finished, of: completion, status: status, failure: failure, identity, to: &$0)
                    })
            }
        }

        private mutating func send(_ name: String, about item: Item? = nil, _ body: (inout JSONWriter) -> Void) {
            output.appendEvent("response.\(name)") { [sequence, identity, index = finished.count] json in
                json.field("sequence_number", sequence)
                if let item {
                    json.field("item_id", ResponsesFormat.id(of: item, at: index, identity))
                    json.field("output_index", index)
                    switch item {
                    case .reasoning: json.field("summary_index", 0)
                    case .text, .refusal: json.field("content_index", 0)
                    case .call: break
                    }
                }
                body(&json)
            }
            sequence += 1
        }

        private mutating func takeOutput() -> [UInt8] {
            defer { output = [] }
            return output
        }
    }
}
