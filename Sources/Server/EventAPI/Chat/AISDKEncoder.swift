import ClusterState
import JSON
import SwiftProtobuf

/// The AI SDK's UI message stream. A reply is one message with one step, so `reset-step` takes all of it back.
struct AISDKEncoder: ChatEncoder {
    static let name = "ai_sdk"
    static let trailer = ServerSentEvent.event(id: nil, data: Array("[DONE]".utf8))

    /// The client adds to the assistant's message that it already has.
    let continuesMessage: Bool

    func start(_ reply: Reply) -> [JSONValue] {
        [
            ["type": "start", "messageId": .string(reply.name), "messageMetadata": Self.metadata(.running)],
            ["type": continuesMessage ? "reset-step" : "start-step"],
        ]
    }

    func events(for change: ReplyChange, in reply: Reply) -> [JSONValue] {
        chunks(for: change, in: reply).map(Self.withoutPrototypes)
    }

    /// The client's parser throws at `__proto__` and `constructor.prototype`, and an agent may repeat a visitor's JSON.
    private static func withoutPrototypes(_ value: JSONValue) -> JSONValue {
        if let elements = value.arrayValue { return .array(elements.map(withoutPrototypes)) }
        guard case .object(let object) = value else { return value }
        let kept = object.members.filter {
            $0.name != "__proto__" && ($0.name != "constructor" || $0.value["prototype"] == nil)
        }
        return .object(JSONObject(kept.map { .init(name: $0.name, value: withoutPrototypes($0.value)) }))
    }

    private func chunks(for change: ReplyChange, in reply: Reply) -> [JSONValue] {
        switch change {
        case .reset: return [["type": "reset-step"]]
        case .textStarted(let kind, let id): return [["type": .string("\(kind.rawValue)-start"), "id": .string(id)]]
        case .textAdded(let kind, let id, let text):
            return [["type": .string("\(kind.rawValue)-delta"), "id": .string(id), "delta": .string(text)]]
        case .textEnded(let kind, let id): return [["type": .string("\(kind.rawValue)-end"), "id": .string(id)]]
        case .source(let id, let source): return [Self.part(source, id: id)]
        case .namedData(_, let data): return [Self.part(data)]
        case .data(let value): return [["type": "data-item", "data": value]]
        case .file(let file): return [Self.part(file)]
        case .toolCalled(let id, let tool):
            // Without `providerExecuted`, the client would try to run the tool itself.
            let event: JSONValue = [
                "type": "tool-input-available", "toolCallId": .string(id), "toolName": .string(tool.name),
                "input": tool.arguments, "providerExecuted": true,
            ]
            return [event]
        case .toolChanged(let id, let tool):
            let call = JSONValue.string(id)
            switch tool.state {
            case .running: return []
            case .finished(let value): return [["type": "tool-output-available", "toolCallId": call, "output": value]]
            case .failed:
                return [["type": "tool-output-error", "toolCallId": call, "errorText": .string(Reply.toolFailure)]]
            case .awaiting(let approval):
                let approvalID = JSONValue.string(reply.id(of: approval))
                return [["type": "tool-approval-request", "toolCallId": call, "approvalId": approvalID]]
            }
        }
    }

    func end(_ reply: Reply) -> [JSONValue] {
        let last: JSONValue =
            switch reply.status {
            case .running: ["type": "error", "errorText": .string(Reply.interruption)]
            case .failed: ["type": "error", "errorText": .string(Reply.failure)]
            case .cancelled: ["type": "abort"]
            case .completed, .rejected: ["type": "finish", "finishReason": "stop"]
            case .waitingApproval: ["type": "finish", "finishReason": "tool-calls"]
            }
        let metadata: JSONValue =
            reply.needsReload
            ? ["status": .string(reply.status.rawValue), "reload": true] : Self.metadata(reply.status)
        return [["type": "finish-step"], ["type": "message-metadata", "messageMetadata": metadata], last]
    }

    static func messages(of exchange: Exchange) -> [JSONValue] {
        let reply = exchange.reply
        let step: JSONValue = ["type": "step-start"]
        let parts = [step] + reply.parts.indices.map { part($0, of: reply) }
        let answer: JSONValue = [
            "id": .string(reply.taskID), "role": "assistant", "metadata": metadata(reply.status),
            "parts": .array(parts),
        ]
        return exchange.messages.map(userMessage) + [answer]
    }

    private static func userMessage(_ message: Exchange.Message) -> JSONValue {
        let text: JSONValue = ["type": "text", "text": .string(message.text)]
        let parts = message.files.map(part) + (message.text.isEmpty && !message.files.isEmpty ? [] : [text])
        let sender: JSONValue = ["sender": .string(message.sender)]
        return ["id": .string(message.id), "role": "user", "metadata": sender, "parts": .array(parts)]
    }

    private static func part(_ source: TypedItem.Source, id: String) -> JSONValue {
        JSONValue(members: source.members.merging(["type": "source-url", "sourceId": .string(id)]) { $1 })
    }

    private static func part(_ data: TypedItem.NamedData) -> JSONValue {
        var members: [String: JSONValue] = ["type": .string("data-\(data.name)"), "data": data.value]
        members["id"] = data.id.map(JSONValue.string)
        return JSONValue(members: members)
    }

    /// Of a streamed part, the client keeps `providerMetadata`, but not `filename`.
    private static func part(_ file: LinkedFile) -> JSONValue {
        let name = JSONValue.string(file.reference.name)
        return [
            "type": "file", "url": .string(file.url), "mediaType": .string(file.reference.mediaType), "filename": name,
            "providerMetadata": ["amas": ["filename": name, "size": .integer(Int64(clamping: file.reference.size))]],
        ]
    }

    private static func metadata(_ status: Reply.Status) -> JSONValue { ["status": .string(status.rawValue)] }

    private static func part(_ index: Int, of reply: Reply) -> JSONValue {
        switch reply.parts[index] {
        case .text(let text):
            return ["type": "text", "text": .string(text), "state": reply.status == .running ? "streaming" : "done"]
        case .reasoning(_, let text):
            let isOpen = reply.status == .running && index == reply.parts.count - 1
            return ["type": "reasoning", "text": .string(text), "state": isOpen ? "streaming" : "done"]
        case .source(let id, let source): return part(source, id: id)
        case .namedData(_, let data): return part(data)
        case .data(let value): return ["type": "data-item", "data": value]
        case .file(let file): return part(file)
        case .tool(let tool):
            let call: [String: JSONValue] = [
                "type": .string("tool-\(tool.name)"), "toolCallId": .string(reply.id(ofPart: index)),
                "input": tool.arguments, "providerExecuted": true,
            ]
            let state: [String: JSONValue] =
                switch tool.state {
                case .running: ["state": "input-available"]
                case .finished(let value): ["state": "output-available", "output": value]
                case .failed: ["state": "output-error", "errorText": .string(Reply.toolFailure)]
                case .awaiting(let approval):
                    ["state": "approval-requested", "approval": ["id": .string(reply.id(of: approval))]]
                }
            return JSONValue(members: call.merging(state) { $1 })
        }
    }
}
