import APICore
import JSON
import Providers

/// Many servers speak this dialect loosely. Their responses keep every field, and gain those that OpenAI's SDKs need.
extension ChatCompletionsFormat {
    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity) {
        Self.repairHead(&response, object: "chat.completion", model: completion.model, identity)
        Self.repairUsage(&response, completion.usage)
        Self.editChoice(of: &response) { choice in
            choice.set("finish_reason", to: .string(Self.word(for: completion.finish)))
            choice.edit("message") { message in
                message.fill("role", with: "assistant")
                if message["content"] == nil { message.set("content", to: .null) }
                Self.repairText(&message, completion)
                message.edit("tool_calls") { list in
                    Self.editCalls(&list, with: completion.toolCalls) { node, call in
                        Self.repairCall(&node, id: call.id, arguments: call.arguments)
                    }
                }
            }
        }
    }

    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> Relay {
        Relay(format: self, model: model, identity: identity, restorer: restorer)
    }

    private static func repairHead(_ node: inout JSONNode, object: String, model: String, _ identity: ResponseIdentity)
    {
        node.fill("id", with: .string("chatcmpl-\(identity.id)"))
        node.set("object", to: .string(object))
        node.fill("created", with: .integer(identity.created))
        node.fill("model", with: .string(model))
    }

    static func repairUsage(_ node: inout JSONNode, _ usage: TokenUsage?) {
        guard let usage else { return }
        node.fill("usage", with: [:])
        node.edit("usage") { counts in
            counts.fill("prompt_tokens", with: .integer(Int64(usage.input)))
            counts.set("completion_tokens", to: .integer(Int64(usage.output)))
            counts.fill("total_tokens", with: .integer(Int64(usage.input + usage.output)))
            if let cached = usage.cachedInput {
                counts.fill("prompt_tokens_details", with: ["cached_tokens": .integer(Int64(cached))])
            }
        }
    }

    private static func repairText(_ message: inout JSONNode, _ content: ChatCompletion) {
        if message.given("content") != nil { message.set("content", to: .string(content.text)) }
        if let reasoning = content.reasoning { message.fill("reasoning_content", with: .string(reasoning)) }
    }

    private static func repairCall(_ call: inout JSONNode, id: String?, arguments: String) {
        if let id, !id.isEmpty {
            call.set("id", to: .string(id))
            call.fill("type", with: "function")
        }
        call.edit("function") { function in
            if !arguments.isEmpty || function.given("arguments") != nil {
                function.set("arguments", to: .string(arguments))
            }
        }
    }

    private static func editChoice(of node: inout JSONNode, _ change: (inout JSONNode) -> Void) {
        node.edit("choices") { choices in
            choices.editChildren { _, choice in
                choice.fill("index", with: 0)
                change(&choice)
            }
        }
    }

    /// Pairs the provider's calls with those that were read from them, and removes the rest.
    private static func editCalls<Call>(
        _ list: inout JSONNode, with calls: [Call], _ change: (inout JSONNode, Call) -> Void
    ) {
        var remaining = calls[...]
        list.editChildren { _, node in
            if let call = remaining.popFirst() { change(&node, call) } else { node = JSONNode(.null) }
        }
        list.removeElements(where: \.isNull)
    }

    /// Passes on the provider's own chunks.
    struct Relay: StreamEncoder {
        private typealias CallPiece = (index: Int, id: String?, arguments: String)

        private let format: ChatCompletionsFormat
        private var model: String
        private let identity: ResponseIdentity
        private var restorer: PlaceholderRestorer?
        /// What was read from the chunk that comes next.
        private var content = ChatCompletion()
        private var pieces: [CallPiece] = []
        private var finish: FinishReason?
        /// Whether each call has received arguments.
        private var hasArguments: [Int: Bool] = [:]
        private var hasRole = false
        private var hasUsage = false
        /// The chunks from the finish reason on. A client may disconnect at that one, before the token counts arrive.
        private var ending: [UInt8] = []
        /// Once a text chunk has needed no repair, later ones are not parsed again.
        private var isTextStandard = false

        fileprivate init(
            format: ChatCompletionsFormat, model: String, identity: ResponseIdentity, restorer: PlaceholderRestorer?
        ) {
            self.format = format
            self.model = model
            self.identity = identity
            self.restorer = restorer
        }

        mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
            var output: [UInt8] = []
            for event in events {
                switch event {
                case .text, .reasoning, .usage: content.append(event)
                case .toolCall(let index, let id, _, let arguments): pieces.append((index, id, arguments))
                case .finish(let reason): finish = reason
                case .model(let name): model = name
                case .refusal: break
                case .original(let source):
                    if let chunk = repaired(source) {
                        if finish == nil, ending.isEmpty {
                            output.appendEvent(nil, data: chunk)
                        } else {
                            ending.appendEvent(nil, data: chunk)
                        }
                    }
                    content = ChatCompletion()
                    pieces = []
                    finish = nil
                }
            }
            return output
        }

        mutating func end(usage: TokenUsage) -> [UInt8] {
            ending
                + ChatCompletionsFormat.streamEnd(
                    format.includesUsage && !hasUsage ? usage : nil, model: model, identity)
        }

        func fail(_ problem: Problem) -> [UInt8] { ChatCompletionsFormat.errorEvent(problem) }

        private mutating func repaired(_ source: [UInt8]) -> [UInt8]? {
            let isText =
                !content.text.isEmpty && content.reasoning == nil && content.usage == nil && pieces.isEmpty
                && finish == nil
            if isText, isTextStandard { return source }
            guard var chunk = try? JSONReader.read(source, limits: .lenient) else { return nil }
            // A client that has not asked for the counts expects a choice in every chunk.
            let reportsUsage = format.includesUsage && content.usage != nil
            guard chunk["choices"]?.arrayElements.isEmpty == false || reportsUsage else { return nil }
            repairHead(&chunk, object: "chat.completion.chunk", model: model, identity)
            chunk.fill("choices", with: [])
            if reportsUsage {
                repairUsage(&chunk, content.usage)
                hasUsage = true
            }
            editChoice(of: &chunk) { choice in
                if let finish { choice.set("finish_reason", to: .string(word(for: finish))) }
                if choice["finish_reason"]?.stringValue == "" { choice.set("finish_reason", to: .null) }
                let message = choice["message"]
                choice.fill("delta", with: message.map { JSONValue($0) } ?? [:])
                choice.edit("delta") { repair(delta: &$0) }
            }
            if isText, restorer == nil, !chunk.isEdited { isTextStandard = true }
            return chunk.written(from: source)
        }

        private mutating func repair(delta: inout JSONNode) {
            if !hasRole { delta.fill("role", with: "assistant") }
            hasRole = true
            content.text = restorer?.restore(content.text, in: .text) ?? content.text
            if finish != nil { content.text += restorer?.flush(.text) ?? "" }
            if !content.text.isEmpty { delta.fill("content", with: "") }
            repairText(&delta, content)
            let pieces = pieces
            delta.edit("tool_calls") { list in
                editCalls(&list, with: pieces) { node, piece in repair(call: &node, piece) }
            }
            guard let finish else { return }
            for (index, hasArguments) in hasArguments.sorted(by: { $0.key < $1.key }) {
                let rest = hasArguments || finish == .length ? restorer?.flush(.arguments(index)) ?? "" : "{}"
                guard !rest.isEmpty else { continue }
                delta.fill("tool_calls", with: [])
                delta.edit("tool_calls") {
                    $0.append(["index": .integer(Int64(index)), "function": ["arguments": .string(rest)]])
                }
            }
            hasArguments = [:]
        }

        private mutating func repair(call: inout JSONNode, _ piece: CallPiece) {
            guard piece.index == 0 || !format.request.takesOneToolCall else {
                call = JSONNode(.null)
                return
            }
            hasArguments[piece.index] = hasArguments[piece.index] == true || !piece.arguments.isEmpty
            call.set("index", to: .integer(Int64(piece.index)))
            let arguments = restorer?.restore(piece.arguments, in: .arguments(piece.index)) ?? piece.arguments
            repairCall(&call, id: piece.id, arguments: arguments)
        }
    }
}
