import ClusterState
import JSON
import SwiftProtobuf

/// AG-UI. Each part of a reply is a message, and a snapshot of the earlier messages takes the reply back.
struct AGUIEncoder: ChatEncoder {
    static let name = "ag_ui"
    static let trailer: [UInt8] = []
    private static let decisionSchema: JSONValue = [
        "type": "object", "properties": ["approved": ["type": "boolean"], "reason": ["type": "string"]],
        "required": ["approved"],
    ]

    let threadID: String
    let runID: String
    /// Clients before 1.0 send no version, and reject the outcome `cancelled`.
    let hasProtocolVersion: Bool
    /// The messages before the reply.
    var earlier: [JSONValue]
    /// The client has other messages than `earlier`.
    var needsSnapshot: Bool
    /// The IDs of the client's messages after `earlier`.
    let laterIDs: [String]

    func start(_ reply: Reply) -> [JSONValue] {
        let started: JSONValue = ["type": "RUN_STARTED", "threadId": .string(threadID), "runId": .string(runID)]
        return needsSnapshot ? [started, snapshot(takingBack: laterIDs, of: reply)] : [started]
    }

    /// A client keeps its reasoning and activity messages unless the snapshot has one of that role. So the snapshot has
    /// the reasoning without its text, and empty messages that keep the places of the parts between those messages.
    private func snapshot(takingBack ids: [String], of reply: Reply) -> JSONValue {
        let held = Set(ids)
        let end = reply.parts.lastIndex { $0.stableID != nil }.map { $0 + 1 } ?? 0
        var messages = earlier
        for index in 0..<end where held.contains(reply.id(ofPart: index)) {
            let id = reply.id(ofPart: index)
            switch reply.parts[index] {
            case .reasoning: messages.append(Self.reasoning("", id: id))
            case .text: messages.append(["id": .string(id), "role": "assistant", "content": ""])
            case .tool: messages.append(["id": .string(id), "role": "assistant", "toolCalls": []])
            case .source, .namedData, .data, .file: break
            }
        }
        if !messages.contains(where: { $0["role"] == "reasoning" }),
            let discarded = ids.first(where: { ChatID($0)?.isOfReasoning == true })
        {
            messages.append(Self.reasoning("", id: discarded))
        }
        return ["type": "MESSAGES_SNAPSHOT", "messages": .array(messages)]
    }

    func events(for change: ReplyChange, in reply: Reply) -> [JSONValue] {
        switch change {
        case .reset(let sent): return [snapshot(takingBack: sent, of: reply)]
        case .textStarted(.text, let id):
            return [["type": "TEXT_MESSAGE_START", "messageId": .string(id), "role": "assistant"]]
        case .textAdded(.text, let id, let text):
            return [["type": "TEXT_MESSAGE_CONTENT", "messageId": .string(id), "delta": .string(text)]]
        case .textEnded(.text, let id): return [["type": "TEXT_MESSAGE_END", "messageId": .string(id)]]
        case .textStarted(.reasoning, let id):
            return [
                ["type": "REASONING_START", "messageId": .string(id)],
                ["type": "REASONING_MESSAGE_START", "messageId": .string(id), "role": "reasoning"],
            ]
        case .textAdded(.reasoning, let id, let text):
            return [["type": "REASONING_MESSAGE_CONTENT", "messageId": .string(id), "delta": .string(text)]]
        case .textEnded(.reasoning, let id):
            return [
                ["type": "REASONING_MESSAGE_END", "messageId": .string(id)],
                ["type": "REASONING_END", "messageId": .string(id)],
            ]
        case .source(let id, let source): return [Activity(source).event(id: id)]
        case .namedData(let id, let data): return [Activity(data).event(id: id)]
        case .data(let value): return [["type": "CUSTOM", "name": "item", "value": value]]
        case .file(let file): return [["type": "CUSTOM", "name": "file", "value": Self.description(of: file)]]
        case .toolCalled(let id, let tool):
            let call = JSONValue.string(id)
            return [
                [
                    "type": "TOOL_CALL_START", "toolCallId": call, "toolCallName": .string(tool.name),
                    "parentMessageId": call,
                ],
                ["type": "TOOL_CALL_ARGS", "toolCallId": call, "delta": .string(tool.arguments.jsonText)],
                ["type": "TOOL_CALL_END", "toolCallId": call],
            ]
        case .toolChanged(let id, let tool):
            guard let content = Self.content(of: tool) else { return [] }
            let message = Self.resultID(id)
            return [["type": "TOOL_CALL_RESULT", "messageId": message, "toolCallId": .string(id), "content": content]]
        }
    }

    func end(_ reply: Reply) -> [JSONValue] {
        (reply.needsReload ? [["type": "CUSTOM", "name": "reload", "value": true]] : []) + ending(of: reply)
    }

    private func ending(of reply: Reply) -> [JSONValue] {
        switch reply.status {
        case .running: [error("disconnected", Reply.interruption)]
        case .failed: [error("failed", Reply.failure)]
        case .cancelled:
            [hasProtocolVersion ? finished(["type": "cancelled"]) : error("cancelled", "The reply was stopped.")]
        case .completed, .rejected: [finished(["type": "success"])]
        case .waitingApproval: [finished(["type": "interrupt", "interrupts": .array(interrupts(of: reply))])]
        }
    }

    private func error(_ code: String, _ message: String) -> JSONValue {
        ["type": "RUN_ERROR", "code": .string(code), "message": .string(message)]
    }

    private func finished(_ outcome: JSONValue) -> JSONValue {
        ["type": "RUN_FINISHED", "threadId": .string(threadID), "runId": .string(runID), "outcome": outcome]
    }

    private func interrupts(of reply: Reply) -> [JSONValue] {
        reply.parts.indices.compactMap { index -> JSONValue? in
            guard case .awaiting(let approval)? = reply.parts[index].tool?.state else { return nil }
            return [
                "id": .string(reply.id(of: approval)), "reason": "tool_call", "message": .string(approval.subject),
                "toolCallId": .string(reply.id(ofPart: index)), "responseSchema": Self.decisionSchema,
            ]
        }
    }

    static func userMessage(_ message: Exchange.Message) -> JSONValue {
        let text: [JSONValue] = message.text.isEmpty ? [] : [["type": "text", "text": .string(message.text)]]
        return [
            "id": .string(message.id), "role": "user", "name": .string(message.sender),
            "content": message.files.isEmpty ? .string(message.text) : .array(text + message.files.map { part($0) }),
        ]
    }

    private static func reasoning(_ text: String, id: String) -> JSONValue {
        ["id": .string(id), "role": "reasoning", "content": .string(text)]
    }

    static func messages(of exchange: Exchange) -> [JSONValue] {
        var messages = exchange.messages.map(userMessage)
        for (index, part) in exchange.reply.parts.enumerated() {
            let id = exchange.reply.id(ofPart: index)
            switch part {
            case .text(let text): messages.append(["id": .string(id), "role": "assistant", "content": .string(text)])
            case .reasoning(_, let text): messages.append(reasoning(text, id: id))
            case .source(_, let source): messages.append(Activity(source).message(id: id))
            case .namedData(_, let data): messages.append(Activity(data).message(id: id))
            case .data: break
            case .file(let file):
                // An assistant's message can have only text.
                messages.append(Activity(type: "file", content: description(of: file)).message(id: id))
            case .tool(let tool):
                let function: JSONValue = ["name": .string(tool.name), "arguments": .string(tool.arguments.jsonText)]
                let call: JSONValue = ["id": .string(id), "type": "function", "function": function]
                messages.append(["id": .string(id), "role": "assistant", "toolCalls": [call]])
                guard let content = content(of: tool) else { continue }
                messages.append(["id": resultID(id), "role": "tool", "toolCallId": .string(id), "content": content])
            }
        }
        return messages
    }

    private static func description(of file: LinkedFile) -> JSONValue {
        [
            "url": .string(file.url), "name": .string(file.reference.name),
            "media_type": .string(file.reference.mediaType), "size": .integer(Int64(clamping: file.reference.size)),
        ]
    }

    /// An attachment of a user's message.
    /// - Parameter original: the part as the client has sent it. A client before 1.0 knows only `binary`.
    static func part(_ file: LinkedFile, replacing original: JSONValue? = nil) -> JSONValue {
        let type = JSONValue.string(file.reference.mediaType)
        let name = JSONValue.string(file.reference.name)
        if original?["type"] == "binary" {
            return ["type": "binary", "mimeType": type, "url": .string(file.url), "filename": name]
        }
        let kind = ["audio", "image", "video"].first { file.reference.mediaType.hasPrefix("\($0)/") } ?? "document"
        return [
            "type": .string(kind), "source": ["type": "url", "value": .string(file.url), "mimeType": type],
            "metadata": original?["metadata"] ?? ["filename": name],
        ]
    }

    private static func resultID(_ call: String) -> JSONValue { .string("\(call):result") }

    private static func content(of tool: Reply.Tool) -> JSONValue? {
        switch tool.state {
        case .running, .awaiting: nil
        case .failed: .string(Reply.toolFailure)
        case .finished(let value): .string(value.stringValue ?? value.jsonText)
        }
    }
}

/// Structured content between the messages of a chat. A later one with the same ID replaces it.
private struct Activity {
    let type: String
    /// The protocol requires an object.
    let content: JSONValue

    func event(id: String) -> JSONValue {
        ["type": "ACTIVITY_SNAPSHOT", "messageId": .string(id), "activityType": .string(type), "content": content]
    }

    func message(id: String) -> JSONValue {
        ["id": .string(id), "role": "activity", "activityType": .string(type), "content": content]
    }
}

extension Activity {
    fileprivate init(_ source: TypedItem.Source) {
        self.init(type: "source", content: JSONValue(members: source.members))
    }

    fileprivate init(_ data: TypedItem.NamedData) {
        self.init(type: data.name, content: data.value.objectValue == nil ? ["value": data.value] : data.value)
    }
}

extension JSONValue {
    fileprivate var jsonText: String { String(decoding: written(), as: UTF8.self) }
}
