import APICore
import APISupport
import JSON
import Providers

/// OpenAI's `POST /v1/completions`. A provider without that endpoint receives the prompt as a user's message.
struct TextCompletionsFormat: ClientFormat {
    static let dialect = Dialect.openAIChat
    static let operation = OriginalRequest.Operation.completion

    /// The default of OpenAI's API.
    private static let defaultOutputTokens = 16

    private(set) var request = ModelRequest()
    private(set) var includesUsage = false
    private(set) var includesLogprobs = false

    init(_ members: [JSONMember]) throws(Problem) {
        guard members.contains(where: { $0.name == "prompt" && !$0.value.isNull }) else {
            throw .badRequest("prompt", "is required")
        }
        request.chat.maximumOutputTokens = Self.defaultOutputTokens
        for member in members where !member.value.isNull { try take(member.name, member.value) }
    }

    private mutating func take(_ name: String, _ value: JSONNode) throws(Problem) {
        switch name {
        case "prompt":
            let prompts = try value.texts(name)
            guard prompts.count == 1 else {
                throw .badRequest(name, "has \(prompts.count) prompts; send one prompt in each request")
            }
            request.chat.messages.insert(ChatMessage(.user, prompts[0]), at: 0)
        case "suffix":
            let suffix = try value.text(name)
            guard !suffix.isEmpty else { return }
            requireEndpoint(for: name)
            // The message is never sent, but counts in the estimate of the cost.
            request.chat.messages.append(ChatMessage(.user, suffix))
        case "echo": if try value.flag(name) { requireEndpoint(for: name) }
        case "logprobs":
            _ = try value.whole(name)
            includesLogprobs = true
            requireEndpoint(for: name)
        case "n", "best_of":
            guard try value.whole(name) == 1 else { throw .badRequest(name, "more than one choice is not supported") }
        case "model": request.model = try value.text(name)
        case "stream": request.isStream = try value.flag(name)
        case "stream_options":
            includesUsage = try value.object(name).given("include_usage")?.flag("stream_options.include_usage") ?? false
        case "max_tokens" where value.integerValue == 0:
            // Such a request only scores its prompt.
            request.chat.maximumOutputTokens = 0
            requireEndpoint(for: "max_tokens: 0")
        case "max_tokens": request.chat.maximumOutputTokens = try value.count(name)
        case "temperature": request.chat.temperature = try value.fraction(name)
        case "top_p": request.chat.topP = try value.fraction(name)
        case "stop": request.chat.stop = try value.texts(name)
        case "seed": request.chat.seed = try value.whole(name)
        default: request.forward(name, JSONValue(value), to: .openAIChat, ifAmong: ChatCompletionsFormat.forwarded)
        }
    }

    private mutating func requireEndpoint(for name: String) {
        request.require(name, orFail: .badRequest(name, "needs a provider that has OpenAI's completions endpoint"))
    }
}
