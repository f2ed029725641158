import APICore
import APISupport
import JSON
import Providers

extension ChatCompletionsFormat {
    func stream(model: String, _ identity: ResponseIdentity) -> Stream {
        Stream(identity, model: model, includesUsage: includesUsage)
    }

    static func streamEnd(_ usage: TokenUsage?, model: String, _ identity: ResponseIdentity) -> [UInt8] {
        var text: [UInt8] = []
        if let usage {
            let chunk = JSONWriter.document { json in
                json.object { json in
                    head("chat.completion.chunk", model, identity, &json)
                    json.field("choices", array: { _ in })
                    Self.usage(usage, &json)
                }
            }
            text.appendEvent(nil, data: chunk)
        }
        text.appendEvent(nil, data: Array("[DONE]".utf8))
        return text
    }

    static func errorEvent(_ problem: Problem) -> [UInt8] {
        var text: [UInt8] = []
        text.appendEvent(nil, data: JSONWriter.document { $0.object { problem.openAIError(&$0) } })
        return text
    }

    /// The events of a stream, each with the bytes that are the same in all.
    struct Stream: StreamEncoder {
        private let identity: ResponseIdentity
        private let includesUsage: Bool
        private var model: String
        private var opening: [UInt8] = []
        private var finish = FinishReason.stop
        private var hasBegun = false

        fileprivate init(_ identity: ResponseIdentity, model: String, includesUsage: Bool) {
            self.identity = identity
            self.includesUsage = includesUsage
            self.model = model
        }

        /// What is to be sent for these events, which may be nothing.
        mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
            var text: [UInt8] = []
            for event in events {
                switch event {
                case .text(let more): delta(&text) { $0.field("content", more) }
                case .reasoning(let more): delta(&text) { $0.field("reasoning_content", more) }
                case .refusal(let more): delta(&text) { $0.field("refusal", more) }
                case .toolCall(let index, let id, let name, let arguments):
                    delta(&text) { json in
                        json.name("tool_calls")
                        json.array { json in
                            json.object { json in
                                json.field("index", index)
                                ChatCompletionsFormat.toolCall(id: id, name: name, arguments: arguments, &json)
                            }
                        }
                    }
                case .model(let name): model = name
                case .usage, .original: break
                case .finish(let reason): finish = reason
                }
            }
            return text
        }

        /// After the last event.
        mutating func end(usage: TokenUsage) -> [UInt8] {
            var text: [UInt8] = []
            delta(&text, finish: finish) { _ in }
            return text + streamEnd(includesUsage ? usage : nil, model: model, identity)
        }

        private mutating func delta(
            _ text: inout [UInt8], finish: FinishReason? = nil, _ body: (inout JSONWriter) -> Void
        ) {
            if opening.isEmpty {
                let head = JSONWriter.document { json in
                    json.object { json in
                        ChatCompletionsFormat.head("chat.completion.chunk", model, identity, &json)
                        json.name("choices")
                    }
                }
                opening = Array("data: ".utf8) + head.dropLast() + Array(#"[{"index":0,"delta":"#.utf8)
            }
            let isFirst = !hasBegun
            hasBegun = true
            text += opening
            text += JSONWriter.document(capacity: 128) { json in
                json.object { json in
                    if isFirst { json.field("role", "assistant") }
                    body(&json)
                }
            }
            let reason = finish.map { "\"\(ChatCompletionsFormat.word(for: $0))\"" } ?? "null"
            text += Array(",\"finish_reason\":\(reason)}]}\n\n".utf8)
        }

        func fail(_ problem: Problem) -> [UInt8] { errorEvent(problem) }
    }
}
