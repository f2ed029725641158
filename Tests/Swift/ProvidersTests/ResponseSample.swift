import JSON

@testable import Providers

/// A random model response, in each dialect's whole and streamed form.
struct ResponseSample {
    struct Call {
        let id: JSONValue
        let name: String
        let input: JSONValue
    }

    var random: SplitMix64
    private(set) var reasoning = ""
    private(set) var text = ""
    private(set) var calls: [Call] = []
    private(set) var finish = FinishReason.stop

    init(seed: UInt64) {
        random = SplitMix64(seed: seed)
        if Bool.random(using: &random) { reasoning = words() }
        for index in 0..<Int.random(in: 0...2, using: &random) {
            let input: JSONValue = Bool.random(using: &random) ? [:] : ["q": .string(words()), "n": [1, 2.5]]
            calls.append(Call(id: .string("call_\(index)"), name: "tool\(index)", input: input))
        }
        if calls.isEmpty || Bool.random(using: &random) { text = words() }
        finish = calls.isEmpty ? (Bool.random(using: &random) ? .stop : .length) : .toolCalls
    }

    private mutating func words() -> String {
        let alphabet = ["a", "b", "ab", " ", "\n", "\"", "\\", "é", "日", "😀", "\u{0}", "data: ", "[DONE]"]
        return (0...Int.random(in: 0...12, using: &random)).map { _ in alphabet.randomElement(using: &random) ?? "" }
            .joined()
    }

    mutating func split<Element>(_ all: [Element]) -> [[Element]] {
        var (pieces, rest) = ([[Element]](), all[...])
        while !rest.isEmpty {
            let piece = rest.prefix(.random(in: 1...max(3, all.count / 5), using: &random))
            pieces.append(Array(piece))
            rest = rest.dropFirst(piece.count)
        }
        return pieces
    }

    private mutating func pieces(_ text: String) -> [JSONValue] { split(Array(text)).map { .string(String($0)) } }

    private func arguments(_ call: Call) -> String { String(decoding: call.input.written(), as: UTF8.self) }

    /// Vendors stream no argument text for a call without arguments.
    private mutating func argumentPieces(_ call: Call) -> [JSONValue] {
        call.input == [:] ? [] : pieces(arguments(call))
    }

    private func reason(_ stop: JSONValue, _ length: JSONValue, _ tools: JSONValue) -> JSONValue {
        finish == .stop ? stop : finish == .length ? length : tools
    }

    private func function(_ call: Call, _ arguments: JSONValue, index: Int = 0) -> JSONValue {
        [
            "index": .whole(index), "id": call.id, "type": "function",
            "function": ["name": .string(call.name), "arguments": arguments],
        ]
    }

    private func toolUse(_ call: Call, _ input: JSONValue) -> JSONValue {
        ["type": "tool_use", "id": call.id, "name": .string(call.name), "input": input]
    }

    private var functionCalls: [JSONValue] {
        calls.map { ["functionCall": ["name": .string($0.name), "args": $0.input]] }
    }

    private func gemini(_ parts: [JSONValue], isLast: Bool) -> JSONValue {
        let candidate = JSONValue.fields([
            "content": ["parts": .array(parts)], "finishReason": isLast ? reason("STOP", "MAX_TOKENS", "STOP") : nil,
        ])
        return [
            "candidates": [candidate],
            "usageMetadata": ["promptTokenCount": 11, "candidatesTokenCount": isLast ? 7 : 1],
        ]
    }

    private func ollamaEnd(_ message: JSONValue) -> JSONValue {
        [
            "message": message, "done": true, "done_reason": reason("stop", "length", "stop"), "prompt_eval_count": 11,
            "eval_count": 7,
        ]
    }

    private static let openAIUsage: JSONValue = ["prompt_tokens": 11, "completion_tokens": 7]
    private static let usage: JSONValue = ["input_tokens": 11, "output_tokens": 7]

    func whole(_ dialect: Dialect) -> JSONValue {
        let functions = JSONValue.array(calls.map { function($0, .string(arguments($0))) })
        let blocks: [JSONValue] = [
            ["type": "thinking", "thinking": .string(reasoning)], ["type": "text", "text": .string(text)],
        ]
        switch dialect {
        case .openAIResponses:
            return [
                "status": reason("completed", "incomplete", "completed"), "output": .array(items), "usage": Self.usage,
            ]
        case .openAIChat:
            let message: JSONValue = [
                "content": .string(text), "reasoning_content": .string(reasoning), "tool_calls": functions,
            ]
            let choice: JSONValue = ["message": message, "finish_reason": reason("stop", "length", "tool_calls")]
            return ["choices": [choice], "usage": Self.openAIUsage]
        case .anthropicMessages:
            return [
                "content": .array(blocks + calls.map { toolUse($0, $0.input) }),
                "stop_reason": reason("end_turn", "max_tokens", "tool_use"), "usage": Self.usage,
            ]
        case .geminiContent:
            return gemini(
                [["text": .string(reasoning), "thought": true], ["text": .string(text)]] + functionCalls, isLast: true)
        case .cohereChat:
            return [
                "message": ["content": .array(blocks), "tool_calls": functions],
                "finish_reason": reason("COMPLETE", "MAX_TOKENS", "TOOL_CALL"), "usage": ["billed_units": Self.usage],
            ]
        case .ollamaChat:
            let functions = JSONValue.array(calls.map { function($0, $0.input) })
            return ollamaEnd(["content": .string(text), "thinking": .string(reasoning), "tool_calls": functions])
        }
    }

    /// The last element has the finish reason and all that follows it.
    mutating func stream(_ dialect: Dialect) -> [String] {
        func framed(_ message: JSONValue) -> String {
            let json = String(decoding: message.written(), as: UTF8.self)
            return dialect == .ollamaChat ? "\(json)\n" : "data: \(json)\n\n"
        }
        let (body, end): ([JSONValue], [JSONValue]) =
            switch dialect {
            case .openAIChat: openAIStream()
            case .anthropicMessages: anthropicStream()
            case .geminiContent: geminiStream()
            case .cohereChat: cohereStream()
            case .ollamaChat: ollamaStream()
            case .openAIResponses: responsesStream()
            }
        return body.map(framed) + [end.map(framed).joined() + (dialect == .openAIChat ? "data: [DONE]\n\n" : "")]
    }

    private mutating func openAIStream() -> ([JSONValue], [JSONValue]) {
        var deltas: [JSONValue] = pieces(reasoning).map { ["reasoning_content": $0] }
        deltas += pieces(text).map { ["content": $0] }
        for (index, call) in calls.enumerated() {
            deltas.append(["tool_calls": [function(call, "", index: index)]])
            deltas += argumentPieces(call).map {
                ["tool_calls": [["index": .whole(index), "function": ["arguments": $0]]]]
            }
        }
        let last: JSONValue = ["choices": [["delta": [:], "finish_reason": reason("stop", "length", "tool_calls")]]]
        return (deltas.map { ["choices": [["delta": $0]]] }, [last, ["choices": [], "usage": Self.openAIUsage]])
    }

    private mutating func anthropicStream() -> ([JSONValue], [JSONValue]) {
        var blocks: [(JSONValue, [JSONValue])] = [
            (["type": "thinking"], pieces(reasoning).map { ["type": "thinking_delta", "thinking": $0] }),
            (["type": "text"], pieces(text).map { ["type": "text_delta", "text": $0] }),
        ]
        for call in calls {
            blocks.append(
                (toolUse(call, [:]), argumentPieces(call).map { ["type": "input_json_delta", "partial_json": $0] }))
        }
        var events: [JSONValue] = [
            ["type": "message_start", "message": ["usage": ["input_tokens": 11, "output_tokens": 1]]]
        ]
        for (index, (block, deltas)) in blocks.enumerated() {
            events.append(["type": "content_block_start", "index": .whole(index), "content_block": block])
            events += deltas.map { ["type": "content_block_delta", "index": .whole(index), "delta": $0] }
            events.append(["type": "content_block_stop", "index": .whole(index)])
        }
        let delta: JSONValue = ["stop_reason": reason("end_turn", "max_tokens", "tool_use")]
        return (
            events,
            [["type": "message_delta", "delta": delta, "usage": ["output_tokens": 7]], ["type": "message_stop"]]
        )
    }

    private var items: [JSONValue] {
        let texts: [JSONValue] = [
            ["type": "reasoning", "summary": [["text": .string(reasoning)]]],
            ["type": "message", "content": [["text": .string(text)]]],
        ]
        return texts
            + calls.map {
                [
                    "type": "function_call", "call_id": $0.id, "name": .string($0.name),
                    "arguments": .string(arguments($0)),
                ]
            }
    }

    private mutating func responsesStream() -> ([JSONValue], [JSONValue]) {
        var deltas = [("reasoning_summary_text", pieces(reasoning)), ("output_text", pieces(text))]
        for call in calls { deltas.append(("function_call_arguments", argumentPieces(call))) }
        var events: [JSONValue] = []
        for (index, item) in items.enumerated() {
            let (kind, pieces) = deltas[index]
            events.append(["type": "response.output_item.added", "output_index": .whole(index), "item": item])
            events += pieces.map {
                ["type": .string("response.\(kind).delta"), "output_index": .whole(index), "delta": $0]
            }
            events.append(["type": "response.output_item.done", "output_index": .whole(index), "item": item])
        }
        let type: JSONValue = finish == .length ? "response.incomplete" : "response.completed"
        return (events, [["type": type, "response": whole(.openAIResponses)]])
    }

    private mutating func geminiStream() -> ([JSONValue], [JSONValue]) {
        var parts: [JSONValue] = pieces(reasoning).map { ["text": $0, "thought": true] }
        parts += pieces(text).map { ["text": $0] }
        return ((parts + functionCalls).map { gemini([$0], isLast: false) }, [gemini([], isLast: true)])
    }

    private mutating func cohereStream() -> ([JSONValue], [JSONValue]) {
        func event(_ type: JSONValue, _ index: Int, _ message: JSONValue) -> JSONValue {
            ["type": type, "index": .whole(index), "delta": ["message": message]]
        }
        var events = pieces(reasoning).map { event("content-delta", 0, ["content": ["thinking": $0]]) }
        events += pieces(text).map { event("content-delta", 1, ["content": ["text": $0]]) }
        for (index, call) in calls.enumerated() {
            events.append(event("tool-call-start", index, ["tool_calls": function(call, "")]))
            events += argumentPieces(call).map {
                event("tool-call-delta", index, ["tool_calls": ["function": ["arguments": $0]]])
            }
        }
        let delta: JSONValue = [
            "finish_reason": reason("COMPLETE", "MAX_TOKENS", "TOOL_CALL"), "usage": ["billed_units": Self.usage],
        ]
        return (events, [["type": "message-end", "delta": delta]])
    }

    private mutating func ollamaStream() -> ([JSONValue], [JSONValue]) {
        var messages: [JSONValue] = pieces(reasoning).map { ["thinking": $0] }
        messages += pieces(text).map { ["content": $0] }
        messages += calls.map { ["tool_calls": [function($0, $0.input)]] }
        return (messages.map { ["message": $0, "done": false] }, [ollamaEnd(["content": ""])])
    }
}
