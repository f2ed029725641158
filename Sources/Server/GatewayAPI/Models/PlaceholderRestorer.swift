import APISupport
import JSON
import Providers

/// Puts the redacted values of one request back into its response. Reasoning is left as it is, because it may be signed.
struct PlaceholderRestorer {
    /// A text that arrives in pieces.
    enum Channel: Hashable {
        case text
        case arguments(Int)
        /// The free text that a custom tool receives.
        case input(Int)
    }

    /// Some servers escape angle brackets in JSON.
    private static let openings: [[UInt8]] = ["<", #"\u003c"#, #"\u003C"#].map { Array($0.utf8) }
    private static let closings: [[UInt8]] = [">", #"\u003e"#, #"\u003E"#].map { Array($0.utf8) }
    private static let nameBytes = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZ_:0123456789abcdef".utf8)
    private static let longestName = 40
    /// Marks the placeholder of a JSON number, which was quoted to keep the JSON valid.
    private static let numberSuffix = ":N>"

    private let values: [String: String]
    private let isTextJSON: Bool
    private let hasNumbers: Bool
    /// The end of each channel, which may be the start of a placeholder.
    private var held: [Channel: [UInt8]] = [:]

    /// Returns nil if there is nothing to restore.
    init?(_ changes: RequestChanges, of request: ChatRequest) {
        guard !changes.redactedValues.isEmpty else { return nil }
        values = changes.redactedValues
        isTextJSON = request.format != .text
        hasNumbers = values.keys.contains { $0.hasSuffix(Self.numberSuffix) }
    }

    /// Returns the text that is now certain. The concatenated results do not depend on the pieces.
    mutating func restore(_ piece: String, in channel: Channel) -> String {
        let (text, rest) = scan((held[channel] ?? []) + piece.utf8, in: channel)
        held[channel] = rest
        return text
    }

    mutating func flush(_ channel: Channel) -> String {
        String(decoding: held.removeValue(forKey: channel) ?? [], as: UTF8.self)
    }

    func restored(_ whole: String, in channel: Channel) -> String {
        let (text, rest) = scan(Array(whole.utf8), in: channel)
        return text + String(decoding: rest, as: UTF8.self)
    }

    func restore(_ completion: inout ChatCompletion) {
        completion.text = restored(completion.text, in: .text)
        for (index, call) in completion.toolCalls.enumerated() {
            completion.toolCalls[index].arguments = restored(call.arguments, in: .arguments(index))
        }
    }

    /// Restores the strings of a provider's own response or event.
    func restore(_ node: inout JSONNode, source: [UInt8], in channel: Channel = .text) {
        guard !node.isReasoningBlock, !node.isSigned else { return }
        node.editText { restored($0, in: channel) }
        node.editChildren { name, child in
            switch name {
            case "reasoning", "reasoning_content": break
            case "input" where child.stringValue == nil:
                // Member names can be placeholders too.
                let before = String(decoding: child.written(from: source), as: UTF8.self)
                let after = restored(before, in: .arguments(0))
                if after != before, let input = JSONValue.read(Array(after.utf8)) { child = JSONNode(input) }
            case "arguments": restore(&child, source: source, in: .arguments(0))
            case "text", "content": restore(&child, source: source, in: .text)
            default: restore(&child, source: source, in: .input(0))
            }
        }
    }

    mutating func restore(_ events: [ChatEvent]) -> [ChatEvent] {
        var restored: [ChatEvent] = []
        func add(_ text: String) { if !text.isEmpty { restored.append(.text(text)) } }
        for event in events {
            switch event {
            case .text(let piece): add(restore(piece, in: .text))
            case .toolCall(let index, let id, let name, let piece):
                add(flush(.text))
                restored.append(
                    .toolCall(index: index, id: id, name: name, arguments: restore(piece, in: .arguments(index))))
            case .finish:
                add(flush(.text))
                for case (.arguments(let index), let rest) in held where !rest.isEmpty {
                    restored.append(.toolCall(index: index, id: nil, name: nil, arguments: flush(.arguments(index))))
                }
                restored.append(event)
            case .reasoning, .refusal, .model, .usage, .original: restored.append(event)
            }
        }
        return restored
    }

    private enum Match {
        case none
        case incomplete
        case value(String, end: Int, isNumber: Bool)
    }

    private func scan(_ bytes: [UInt8], in channel: Channel) -> (text: String, rest: [UInt8]) {
        let isJSON =
            switch channel {
            case .text: isTextJSON
            case .arguments: true
            case .input: false
            }
        var output: [UInt8] = []
        var position = 0
        scanning: while position < bytes.count {
            switch matchNumber(bytes[position...], quote: isJSON ? #"\""# : "\"") ?? match(bytes[position...]) {
            case .incomplete: break scanning
            case .value(let value, let end, _):
                output += isJSON ? Array(JSONValue.string(value).written().dropFirst().dropLast()) : Array(value.utf8)
                position = end
            case .none:
                // The second of two backslashes starts no escape.
                let count = bytes[position...].starts(with: #"\\"#.utf8) ? 2 : 1
                output += bytes[position..<position + count]
                position += count
            }
        }
        return (String(decoding: output, as: UTF8.self), Array(bytes[position...]))
    }

    /// Matches the placeholder of a number together with its quotes.
    private func matchNumber(_ bytes: ArraySlice<UInt8>, quote: String) -> Match? {
        guard hasNumbers, bytes.starts(with: quote.utf8) else { return nil }
        let inner = bytes.dropFirst(quote.utf8.count)
        guard !inner.isEmpty else { return .incomplete }
        switch match(inner) {
        case .none, .value(_, _, isNumber: false): return nil
        case .incomplete: return .incomplete
        case .value(let value, let end, isNumber: true):
            if bytes[end...].starts(with: quote.utf8) {
                return .value(value, end: end + quote.utf8.count, isNumber: true)
            }
            return quote.utf8.starts(with: bytes[end...]) ? .incomplete : nil
        }
    }

    private func match(_ bytes: ArraySlice<UInt8>) -> Match {
        guard bytes.first == UInt8(ascii: "<") || bytes.first == UInt8(ascii: "\\") else { return .none }
        guard let opening = Self.openings.first(where: { bytes.starts(with: $0) }) else {
            return Self.openings.contains { $0.starts(with: bytes) } ? .incomplete : .none
        }
        let name = bytes.dropFirst(opening.count).prefix(Self.longestName).prefix { Self.nameBytes.contains($0) }
        let rest = bytes[name.endIndex...]
        guard let closing = Self.closings.first(where: { rest.starts(with: $0) }) else {
            return Self.closings.contains { $0.starts(with: rest) } ? .incomplete : .none
        }
        let placeholder = "<\(String(decoding: name, as: UTF8.self))>"
        guard let value = values[placeholder] else { return .none }
        return .value(value, end: name.endIndex + closing.count, isNumber: placeholder.hasSuffix(Self.numberSuffix))
    }
}
