import JSON
import Providers

/// Orders a stream for formats whose blocks cannot overlap. A tool call passes as it arrives, and only what a provider
/// sends in the middle of it waits.
struct ToolCallSequencer {
    enum Step {
        case begin(ToolCall)
        case arguments(String)
        /// Has the whole arguments.
        case end(ToolCall)
        case other(ChatEvent)
    }

    /// Holds the calls as far as they have arrived.
    private var received = ChatCompletion()
    /// The number of calls that have ended.
    private var current = 0
    private var hasBegun = false
    private var waiting: [ChatEvent] = []

    /// Whether a call started as a JSON object and is none. A client's lenient parser would run it with wrong arguments.
    var hasBrokenArguments: Bool {
        received.toolCalls.contains { $0.arguments.opensObject && !$0.arguments.isJSONObject }
    }

    mutating func order(_ events: [ChatEvent]) -> [Step] {
        var steps: [Step] = []
        for event in events {
            switch event {
            case .toolCall(let index, _, _, let arguments):
                received.append(event)
                if index == current, hasBegun, !arguments.isEmpty { steps.append(.arguments(arguments)) }
            case .text, .reasoning, .refusal: waiting.append(event)
            case .model, .usage, .finish, .original: steps.append(.other(event))
            }
            advance(&steps, isLast: false)
        }
        return steps
    }

    mutating func end() -> [Step] {
        var steps: [Step] = []
        advance(&steps, isLast: true)
        return steps
    }

    private mutating func advance(_ steps: inout [Step], isLast: Bool) {
        while current < received.toolCalls.count {
            let call = received.toolCalls[current]
            if !hasBegun {
                guard isLast || !call.name.isEmpty else { return }
                hasBegun = true
                steps.append(.begin(call))
                if !call.arguments.isEmpty { steps.append(.arguments(call.arguments)) }
            }
            let isFollowed = current + 1 < received.toolCalls.count || !waiting.isEmpty
            guard isLast || isFollowed && call.arguments.isJSONObject else { return }
            steps.append(.end(call))
            current += 1
            hasBegun = false
        }
        steps += waiting.map(Step.other)
        waiting.removeAll(keepingCapacity: true)
    }
}

extension String {
    var opensObject: Bool { first { !$0.isWhitespace } == "{" }

    fileprivate var isJSONObject: Bool { last { !$0.isWhitespace } == "}" && JSONValue.read(Array(utf8)) != nil }
}
