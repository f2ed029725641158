import APICore
import APISupport
import JSON
import Providers

extension MessagesFormat {
    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8] {
        var blocks: [JSONValue] = showsReasoning ? completion.reasoning.map { [Self.thinking($0)] } ?? [] : []
        let text = completion.text + (completion.refusal ?? "")
        if !text.isEmpty { blocks.append(Self.text(text)) }
        blocks += completion.toolCalls.map { Self.toolUse($0, input: Self.input(of: $0)) }
        return Self.message(
            blocks, model: completion.model, stopReason: .string(Self.stopReason(completion)), completion.usage,
            identity
        ).written()
    }

    func stream(model: String, _ identity: ResponseIdentity) -> Stream {
        Stream(showsReasoning: showsReasoning, model: model, identity)
    }

    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity) {
        response.fill("id", with: .string("msg_\(identity.id)"))
        response.fill("type", with: "message")
        response.fill("role", with: "assistant")
        response.fill("model", with: .string(completion.model))
        response.fill("content", with: [])
        response.fill("usage", with: Self.counts(completion.usage))
    }

    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> EventRelay<
        MessagesFormat
    > {
        EventRelay(self, model: model, identity, restorer: restorer)
    }

    static func errorEvent(_ problem: Problem) -> [UInt8] {
        var output: [UInt8] = []
        output.appendEvent("error") { json in
            json.name("error")
            json.value([
                "type": .string(problem.messagesErrorType),
                "message": .string(problem.detail ?? problem.code.title),
            ])
        }
        return output
    }

    private static func message(
        _ blocks: [JSONValue], model: String, stopReason: JSONValue, _ usage: TokenUsage?, _ identity: ResponseIdentity
    ) -> JSONValue {
        [
            "id": .string("msg_\(identity.id)"), "type": "message", "role": "assistant", "model": .string(model),
            "content": .array(blocks), "stop_reason": stopReason, "stop_sequence": .null, "usage": counts(usage),
        ]
    }

    /// Anthropic counts cached tokens beside the input.
    private static func counts(_ usage: TokenUsage?) -> JSONValue {
        let input = Int64(usage?.input ?? 0)
        let cached = min(Int64(usage?.cachedInput ?? 0), input)
        let written = min(Int64(usage?.cacheWrite ?? 0), input - cached)
        return [
            "input_tokens": .integer(input - cached - written), "cache_creation_input_tokens": .integer(written),
            "cache_read_input_tokens": .integer(cached),
            "output_tokens": .integer(Int64(usage?.output ?? 0)),
        ]
    }

    private static func stopReason(_ completion: ChatCompletion) -> String {
        if completion.finish == .length { return "max_tokens" }
        if completion.finish == .contentFilter || completion.refusal != nil { return "refusal" }
        return completion.toolCalls.isEmpty ? "end_turn" : "tool_use"
    }

    private static func text(_ text: String) -> JSONValue { ["type": "text", "text": .string(text)] }

    private static func thinking(_ text: String) -> JSONValue {
        ["type": "thinking", "thinking": .string(text), "signature": ""]
    }

    private static func toolUse(_ call: ToolCall, input: JSONValue) -> JSONValue {
        ["type": "tool_use", "id": .string(call.id), "name": .string(call.name), "input": input]
    }

    /// The format cannot carry arguments that are not an object. Wrapped, they fail the tool's own validation.
    private static func input(of call: ToolCall) -> JSONValue {
        guard let value = JSONValue.read(Array(call.arguments.utf8)), case .object = value else {
            return ["INVALID_JSON": .string(call.arguments)]
        }
        return value
    }

    struct Stream: StreamEncoder {
        private let showsReasoning: Bool
        /// All but the text.
        private var completion = ChatCompletion()
        private var blockCount: Int = 0
        private var sequencer = ToolCallSequencer()
        /// Whether the arguments of the open call start as an object. Others are wrapped when they are complete.
        private var streamsArguments: Bool?
        /// The type of the block that has been started and not stopped.
        private var openBlock: JSONValue?
        private var output: [UInt8] = []

        fileprivate init(showsReasoning: Bool, model: String, _ identity: ResponseIdentity) {
            self.showsReasoning = showsReasoning
            send("message_start", ["message": message([], model: model, stopReason: .null, nil, identity)])
        }

        mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
            for step in sequencer.order(events) { take(step) }
            return takeOutput()
        }

        mutating func end(usage: TokenUsage) throws(Problem) -> [UInt8] {
            guard completion.finish == .length || !sequencer.hasBrokenArguments else {
                throw Problem(.providersFailed, "the model wrote tool arguments that are not valid JSON")
            }
            for step in sequencer.end() { take(step) }
            stopBlock()
            let delta: JSONValue = ["stop_reason": .string(stopReason(completion)), "stop_sequence": .null]
            send("message_delta", ["delta": delta, "usage": counts(usage)])
            send("message_stop", [:])
            return takeOutput()
        }

        mutating func fail(_ problem: Problem) -> [UInt8] {
            takeOutput() + errorEvent(problem)
        }

        private mutating func take(_ step: ToolCallSequencer.Step) {
            switch step {
            case .begin(let call):
                startBlock(toolUse(call, input: [:]))
                streamsArguments = nil
            case .arguments(let piece):
                if streamsArguments == nil, !piece.allSatisfy(\.isWhitespace) { streamsArguments = piece.opensObject }
                if streamsArguments == true { send(arguments: piece) }
            case .end(let call):
                if streamsArguments != true {
                    send(arguments: String(decoding: input(of: call).written(), as: UTF8.self))
                }
                completion.toolCalls.append(call)
                stopBlock()
            case .other(.text(let more)): append(["type": "text_delta", "text": .string(more)], to: text(""))
            case .other(.refusal(let more)):
                completion.append(.refusal(more))
                take(.other(.text(more)))
            case .other(.reasoning(let more)):
                if showsReasoning { append(["type": "thinking_delta", "thinking": .string(more)], to: thinking("")) }
            case .other(let event): completion.append(event)
            }
        }

        private mutating func send(arguments: String) {
            append(["type": "input_json_delta", "partial_json": .string(arguments)], to: ["type": "tool_use"])
        }

        private mutating func append(_ delta: JSONValue, to emptyBlock: JSONValue) {
            if openBlock != emptyBlock["type"] { startBlock(emptyBlock) }
            send("content_block_delta", ["index": .integer(Int64(blockCount)), "delta": delta])
        }

        private mutating func startBlock(_ emptyBlock: JSONValue) {
            stopBlock()
            openBlock = emptyBlock["type"]
            send("content_block_start", ["index": .integer(Int64(blockCount)), "content_block": emptyBlock])
        }

        private mutating func stopBlock() {
            guard openBlock != nil else { return }
            send("content_block_stop", ["index": .integer(Int64(blockCount))])
            (openBlock, blockCount) = (nil, blockCount + 1)
        }

        private mutating func send(_ type: String, _ members: KeyValuePairs<String, JSONValue>) {
            output.appendEvent(type) { json in
                for (name, value) in members {
                    json.name(name)
                    json.value(value)
                }
            }
        }

        private mutating func takeOutput() -> [UInt8] {
            defer { output = [] }
            return output
        }
    }
}
