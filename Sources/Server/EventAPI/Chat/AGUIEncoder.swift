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

    private var snapshot: JSONValue { ["type": "MESSAGES_SNAPSHOT", "messages": .array(earlier)] }

    func start(_ reply: Reply) -> [JSONValue] {
        let started: JSONValue = ["type": "RUN_STARTED", "threadId": .string(threadID), "runId": .string(runID)]
        return needsSnapshot ? [started, snapshot] : [started]
    }

    func events(for change: ReplyChange, in reply: Reply) -> [JSONValue] {
        switch change {
        case .reset: return [snapshot]
        case .textStarted(let id):
            return [["type": "TEXT_MESSAGE_START", "messageId": .string(id), "role": "assistant"]]
        case .textAdded(let id, let text):
            return [["type": "TEXT_MESSAGE_CONTENT", "messageId": .string(id), "delta": .string(text)]]
        case .textEnded(let id): return [["type": "TEXT_MESSAGE_END", "messageId": .string(id)]]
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
        switch reply.status {
        case .running: [error("disconnected", Reply.interruption)]
        case .failed: [error("failed", Reply.failure)]
        case .cancelled:
            [hasProtocolVersion ? finished(["type": "cancelled"]) : error("cancelled", "The reply was stopped.")]
        case .completed: [finished(["type": "success"])]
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

    static func messages(of exchange: Exchange) -> [JSONValue] {
        let text: [JSONValue] = exchange.text.isEmpty ? [] : [["type": "text", "text": .string(exchange.text)]]
        var messages: [JSONValue] = [
            [
                "id": .string(exchange.messageID), "role": "user", "name": .string(exchange.sender),
                "content": exchange.files.isEmpty
                    ? .string(exchange.text) : .array(text + exchange.files.map { part($0) }),
            ]
        ]
        for (index, part) in exchange.reply.parts.enumerated() {
            let id = exchange.reply.id(ofPart: index)
            switch part {
            case .text(let text): messages.append(["id": .string(id), "role": "assistant", "content": .string(text)])
            case .data: break
            case .file(let file):
                // An assistant's message can have only text.
                messages.append(
                    ["id": .string(id), "role": "activity", "activityType": "file", "content": description(of: file)])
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

extension JSONValue {
    fileprivate var jsonText: String { String(decoding: written(), as: UTF8.self) }
}
