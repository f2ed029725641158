import APICore
import JSON
import Providers

extension TextCompletionsFormat {
    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8] {
        let choice = Self.choice(completion.text + (completion.refusal ?? ""), finish: completion.finish)
        return Self.document([choice], usage: completion.usage, model: completion.model, identity)
    }

    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity) {
        response.fill("id", with: .string("cmpl-\(identity.id)"))
        response.set("object", to: "text_completion")
        response.fill("created", with: .integer(identity.created))
        response.fill("model", with: .string(completion.model))
        ChatCompletionsFormat.repairUsage(&response, completion.usage)
        response.edit("choices") { choices in
            choices.editChildren { _, choice in
                choice.fill("index", with: 0)
                choice.fill("text", with: .string(completion.text))
                choice.set("finish_reason", to: .string(ChatCompletionsFormat.word(for: completion.finish)))
            }
        }
    }

    func stream(model: String, _ identity: ResponseIdentity) -> Stream { relay(model: model, identity, restorer: nil) }

    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> Stream {
        Stream(format: self, identity: identity, model: model, restorer: restorer)
    }

    private static func choice(_ text: String, logprobs: JSONValue = .null, finish: FinishReason? = nil) -> JSONValue {
        let reason: JSONValue = finish.map { .string(ChatCompletionsFormat.word(for: $0)) } ?? .null
        return ["index": 0, "text": .string(text), "logprobs": logprobs, "finish_reason": reason]
    }

    /// A response and a chunk of a stream have the same form.
    private static func document(
        _ choices: [JSONValue], usage: TokenUsage?, model: String, _ identity: ResponseIdentity
    ) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("id", "cmpl-\(identity.id)")
                json.field("object", "text_completion")
                json.field("created", identity.created)
                json.field("model", model)
                json.name("choices")
                json.value(.array(choices))
                if let usage { ChatCompletionsFormat.usage(usage, &json) }
            }
        }
    }

    struct Stream: StreamEncoder {
        let format: TextCompletionsFormat
        let identity: ResponseIdentity
        var model: String
        var restorer: PlaceholderRestorer?
        var finish = FinishReason.stop

        mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
            var output: [UInt8] = []
            var text = ""
            for event in restorer?.restore(events) ?? events {
                switch event {
                case .text(let more), .refusal(let more): text += more
                case .model(let name): model = name
                case .finish(let reason): finish = reason
                case .original(let source) where format.includesLogprobs:
                    guard let logprobs = JSONValue.read(source)?["choices"]?[0]?["logprobs"] else { continue }
                    append([choice(text, logprobs: logprobs)], to: &output)
                    text = ""
                case .original, .reasoning, .toolCall, .usage: break
                }
            }
            if !text.isEmpty { append([choice(text)], to: &output) }
            return output
        }

        func end(usage: TokenUsage) -> [UInt8] {
            var output: [UInt8] = []
            append([choice("", finish: finish)], to: &output)
            if format.includesUsage { append([], usage: usage, to: &output) }
            output.appendEvent(nil, data: Array("[DONE]".utf8))
            return output
        }

        func fail(_ problem: Problem) -> [UInt8] { ChatCompletionsFormat.errorEvent(problem) }

        private func append(_ choices: [JSONValue], usage: TokenUsage? = nil, to output: inout [UInt8]) {
            output.appendEvent(nil, data: document(choices, usage: usage, model: model, identity))
        }
    }
}
