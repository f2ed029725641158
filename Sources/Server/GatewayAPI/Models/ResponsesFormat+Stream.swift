import APICore
import APISupport
import JSON
import Providers

extension ResponsesFormat {
    func stream(model: String, _ identity: ResponseIdentity) -> Stream {
        Stream(format: self, identity: identity, model: model)
    }

    static func errorEvent(_ problem: Problem, sequence: Int) -> [UInt8] {
        var output: [UInt8] = []
        output.appendEvent("error") { json in
            json.field("sequence_number", sequence)
            json.field("code", problem.code.rawValue)
            json.field("message", problem.detail)
            problem.openAIError(&json)
        }
        return output
    }

    struct Stream: StreamEncoder {
        private let format: ResponsesFormat
        private let identity: ResponseIdentity
        /// All but the text, which is in the items.
        private var completion = ChatCompletion()
        private var finished: [Item] = []
        /// The item that receives text, with how to make it from its text.
        private var open: (kind: TextKind, text: String)?
        private var sequence: Int = 0
        private var sequencer = ToolCallSequencer()
        private var openCall: Item?
        /// Set while a call to a custom tool is open.
        private var customInput: CustomToolInput?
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
            for step in sequencer.order(events) { take(step) }
            return takeOutput()
        }

        mutating func end(usage: TokenUsage) -> [UInt8] {
            for step in sequencer.end() { take(step) }
            if finished.isEmpty, open?.kind ?? .reasoning == .reasoning {
                append("", .text)
            }
            closeText()

            completion.usage = usage
            let status = ResponsesFormat.status(completion.finish)
            sendResponse(status, status: status)
            return takeOutput()
        }

        /// Some clients raise only on `error`, and others read only `response.failed`.
        mutating func fail(_ problem: Problem) -> [UInt8] {
            sendResponse("failed", status: "failed", failure: problem)
            return takeOutput() + errorEvent(problem, sequence: sequence)
        }

        private mutating func take(_ step: ToolCallSequencer.Step) {
            switch step {
            case .begin(let call):
                closeText()
                openCall = .call(call)
                customInput = format.wrappedTools[call.name]?.isCustom == true ? CustomToolInput() : nil
                sendItem(.call(call), isDone: false)
            case .arguments(let piece): sendCallDelta(customInput?.append(piece) ?? piece)
            case .end(let call): close(call)
            case .other(.text(let more)): append(more, .text)
            case .other(.reasoning(let more)): append(more, .reasoning)
            case .other(.refusal(let more)): append(more, .refusal)
            case .other(let event): completion.append(event)
            }
        }

        private mutating func sendCallDelta(_ delta: String) {
            guard !delta.isEmpty else { return }
            send(customInput == nil ? "function_call_arguments.delta" : "custom_tool_call_input.delta", about: openCall)
            { $0.field("delta", delta) }
        }

        private mutating func close(_ call: ToolCall) {
            if let customInput {
                let input = ResponsesFormat.input(of: call)
                sendCallDelta(customInput.rest(of: input))
                send("custom_tool_call_input.done", about: openCall) { $0.field("input", input) }
            } else {
                let name = format.wrappedTools[call.name]?.name ?? call.name
                send("function_call_arguments.done", about: openCall) { json in
                    json.field("name", name)
                    json.field("arguments", call.arguments)
                }
            }
            sendItem(.call(call), isDone: true)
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
