public import JSON

/// A client's request as it arrived. A provider of the same dialect receives this instead of a translation.
public struct OriginalRequest: Sendable {
    public struct Header: Sendable, Hashable {
        var name: String
        var value: String
    }

    /// The endpoint of the dialect that the client has called.
    public enum Operation: String, Sendable {
        case chat
        /// OpenAI's text completions.
        case completion
        /// The Responses API's compaction of a conversation.
        case compaction
    }

    public let dialect: Dialect
    public var operation = Operation.chat
    var body: JSONNode
    var headers: [Header]
    /// Parameters that no translation can express, and without which the response would be wrong.
    public var essentialParameters: [String] = []
    let source: [UInt8]

    /// - Parameter header: returns the value of one of the client's headers.
    public init(_ dialect: Dialect, body: JSONNode, source: [UInt8], header: (String) -> String? = { _ in nil }) {
        self.dialect = dialect
        self.body = body
        self.source = source
        headers = ForwardingPolicy.headers(of: dialect).compactMap { name in
            guard let value = header(name), value.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else { return nil }
            return Header(name: name, value: value)
        }
    }

    var bytes: [UInt8] { body.written(from: source) }

    /// The member of the body that holds the messages.
    var conversationField: String {
        if operation == .completion { return "prompt" }
        return dialect == .openAIResponses ? "input" : "messages"
    }

    /// Returns an essential parameter that this provider cannot or may not receive.
    public func unsupportedParameter(at provider: ProviderConfiguration) -> String? {
        essentialParameters.first { !provider.speaks(dialect) || !ForwardingPolicy(provider).permits($0) }
    }

    /// Removes thinking blocks or reasoning items, and returns whether there were any.
    @discardableResult
    mutating func removeReasoning(where isRemoved: (JSONNode) -> Bool) -> Bool {
        var hasRemoved = false
        func remove(from list: inout JSONNode) {
            if list.removeElements(where: { $0.isReasoningBlock && isRemoved($0) }) { hasRemoved = true }
        }
        let dialect = dialect
        body.edit(conversationField) { conversation in
            if dialect == .openAIResponses {
                remove(from: &conversation)
                // OpenAI rejects an item's ID without the reasoning item that preceded it.
                guard hasRemoved else { return }
                conversation.editChildren { _, item in
                    if item["call_id"] != nil || item["role"] != nil { item.set("id", to: nil) }
                }
            } else {
                let field = dialect == .openAIChat ? "reasoning_details" : "content"
                conversation.editChildren { _, message in message.edit(field, remove) }
                guard hasRemoved else { return }
                conversation.removeElements {
                    $0["content"].map { $0.isEdited && $0.stringValue == nil && $0.arrayElements.isEmpty } == true
                }
            }
        }
        return hasRemoved
    }
}

extension OriginalRequest: Hashable {
    public static func == (left: OriginalRequest, right: OriginalRequest) -> Bool {
        left.dialect == right.dialect && left.operation == right.operation && left.headers == right.headers
            && left.bytes == right.bytes
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(dialect) }
}

extension JSONNode {
    /// The `type` of a block, an item, a tool or an event. It is empty if there is none.
    public var blockType: String { self["type"]?.stringValue ?? "" }

    public var isReasoningBlock: Bool {
        let type = blockType
        return type == "thinking" || type == "redacted_thinking" || type == "reasoning" || type.hasPrefix("reasoning.")
    }

    /// Whether the vendor verifies this block when it comes back.
    public var isSigned: Bool {
        func has(_ name: String) -> Bool { self[name]?.stringValue?.isEmpty == false }
        if blockType == "compaction" { return has("signature") }
        return isReasoningBlock && (has("signature") || has("encrypted_content") || has("data"))
    }
}
