import APICore
import JSON
import Providers

/// Passes on a provider's own events of the Messages or the Responses API.
struct EventRelay<Format: ClientFormat>: StreamEncoder {
    private let format: Format
    private let model: String
    private let identity: ResponseIdentity
    private var restorer: PlaceholderRestorer?
    /// The last delta of each open block. A copy of it carries the text that is still held when the block ends.
    private var lastDeltas: [Int: JSONValue] = [:]
    /// The final event waits until the stream is known to be complete and its cost is booked.
    private var ending: [UInt8] = []
    private var response: JSONValue?
    private var nextSequence = 0

    init(_ format: Format, model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) {
        self.format = format
        self.model = model
        self.identity = identity
        self.restorer = restorer
    }

    mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
        var output: [UInt8] = []
        for case .original(let source) in events {
            guard var event = try? JSONReader.read(source, limits: .lenient) else { continue }
            let type = event.blockType
            if restorer != nil { restore(&event, source: source, flushingTo: &output) }
            if let number = event["sequence_number"]?.integerValue { nextSequence = Int(number) &+ 1 }
            switch type {
            case "message_start":
                event.edit("message") {
                    format.repair(&$0, ChatCompletion(text: "", model: model, finish: .stop, usage: nil), identity)
                }
            case "response.created": response = event["response"].map { JSONValue($0) }
            case "message_stop", "response.completed", "response.incomplete":
                ending.appendEvent(type, data: event.written(from: source))
                continue
            default: break
            }
            output.appendEvent(type, data: event.written(from: source))
        }
        return output
    }

    mutating func end(usage: TokenUsage) -> [UInt8] {
        // Only a stream of the Messages API can have a finish reason and lack its final event.
        if ending.isEmpty { ending.appendEvent("message_stop") { _ in } }
        return ending
    }

    mutating func fail(_ problem: Problem) -> [UInt8] {
        guard Format.dialect == .openAIResponses else { return MessagesFormat.errorEvent(problem) }
        var failed = JSONNode(response ?? [:])
        failed.set("status", to: "failed")
        failed.set("error", to: ResponsesFormat.error(problem))
        var output: [UInt8] = []
        output.appendEvent("response.failed") { json in
            json.field("sequence_number", nextSequence)
            json.name("response")
            json.value(JSONValue(failed))
        }
        return output + ResponsesFormat.errorEvent(problem, sequence: nextSequence &+ 1)
    }

    private mutating func restore(_ event: inout JSONNode, source: [UInt8], flushingTo output: inout [UInt8]) {
        guard var restorer = restorer else { return }
        defer { self.restorer = restorer }
        let type = event.blockType
        let index = Int((event["index"] ?? event["output_index"])?.integerValue ?? 0)
        guard !type.hasPrefix("response.reasoning") else { return }
        if Self.editDelta(of: &event, at: index, { restorer.restore($0, in: $1) }) {
            lastDeltas[index] = JSONValue(event)
            return
        }
        if type == "content_block_stop" || type.hasSuffix(".done"), let last = lastDeltas.removeValue(forKey: index) {
            var delta = JSONNode(last)
            var rest = ""
            Self.editDelta(of: &delta, at: index) { _, channel in
                rest = restorer.flush(channel)
                return rest
            }
            if !rest.isEmpty { output.appendEvent(delta.blockType, data: delta.written(from: [])) }
        }
        if !["thinking_delta", "compaction_delta"].contains(event["delta"]?.blockType) {
            restorer.restore(&event, source: source)
        }
    }

    /// Returns whether the event adds to a text or to a tool's input.
    @discardableResult
    private static func editDelta(
        of event: inout JSONNode, at index: Int, _ change: (String, PlaceholderRestorer.Channel) -> String
    ) -> Bool {
        let type = event.blockType
        var isDelta = false
        func edit(_ node: inout JSONNode, _ channel: PlaceholderRestorer.Channel) {
            isDelta = true
            node.editText { change($0, channel) }
        }
        event.edit("delta") { delta in
            if delta.stringValue == nil {
                delta.edit("text") { edit(&$0, .text) }
                delta.edit("partial_json") { edit(&$0, .arguments(index)) }
            } else if type == "response.output_text.delta" {
                edit(&delta, .text)
            } else {
                edit(&delta, type.hasSuffix("arguments.delta") ? .arguments(index) : .input(index))
            }
        }
        return isDelta
    }
}
