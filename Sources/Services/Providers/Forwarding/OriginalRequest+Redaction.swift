import JSON

extension OriginalRequest {
    private static let openingFields = [
        "tools", "system", "instructions", "response_format", "output_config", "output_format", "text",
    ]

    /// Rewrites every string, in unknown fields too, except for signed blocks, files and the IDs of calls.
    /// - Parameter arguments: rewrites the JSON text of a tool call's arguments.
    public mutating func rewrite(text: @escaping (String) -> String, arguments: @escaping (String) -> String) {
        let rewriter = TextRewriter(source: source, text: text, arguments: arguments)
        let conversationField = conversationField
        // A value is also redacted where it recurs, so the order is that in which the model reads.
        body.editChildren { name, value in
            if Self.openingFields.contains(name) { rewriter.rewriteAll(&value) }
        }
        body.edit(conversationField) { rewriter.rewriteConversation(&$0) }
        body.editChildren { name, value in
            guard name != "model", name != conversationField, !Self.openingFields.contains(name) else { return }
            if value.objectMembers.isEmpty { rewriter.rewriteAll(&value) } else { rewriter.rewriteArguments(&value) }
        }
        for position in headers.indices { headers[position].value = text(headers[position].value) }
    }

    /// Removes whole signed blocks, because their text cannot be changed.
    public mutating func removeSignedReasoning(containing isSensitive: (String) -> Bool) {
        removeReasoning { block in
            let parts = [block] + (block["summary"]?.arrayElements ?? []) + (block["content"]?.arrayElements ?? [])
            return block.isSigned && parts.contains { isSensitive(($0["thinking"] ?? $0["text"])?.stringValue ?? "") }
        }
    }
}

private struct TextRewriter {
    let source: [UInt8]
    let text: (String) -> String
    let arguments: (String) -> String

    func rewriteAll(_ node: inout JSONNode) {
        node.editText(text)
        node.editChildren { _, child in rewriteAll(&child) }
    }

    func rewriteConversation(_ node: inout JSONNode, isFile: Bool = false) {
        guard !node.isSigned else { return }
        node.editText(text)
        let parent = node
        node.editChildren { name, child in
            let isText = child.stringValue != nil
            switch name {
            case "role", "type", "call_id", "tool_call_id", "tool_use_id", "thought_signature", "encrypted_content",
                "encrypted_index":
                if !isText { rewriteAll(&child) }
            case "id" where isText && !parent.blockType.isEmpty: break
            case "arguments" where isText: child.editText(arguments)
            case "input" where !isText: rewriteArguments(&child)
            default:
                // The provider fetches a file's URL, which may be signed.
                let namesFile = name.hasSuffix("_url") || isFile && name == "url"
                guard !(namesFile && isText), !parent.isBinaryData(name, child) else { return }
                rewriteConversation(&child, isFile: namesFile || name == "source")
            }
        }
    }

    /// As text, the member names give the detector its context, and numbers are checked too.
    func rewriteArguments(_ node: inout JSONNode) {
        let before = String(decoding: node.written(from: source), as: UTF8.self)
        let after = arguments(before)
        if after != before { node = JSONNode(JSONValue.read(Array(after.utf8)) ?? ["input": .string(after)]) }
    }
}

extension JSONNode {
    /// Whether this member holds an encoded file.
    func isBinaryData(_ name: String, _ member: JSONNode) -> Bool {
        guard let text = member.stringValue else { return false }
        switch name {
        case "data": return blockType == "base64" || self["format"] != nil
        case "file_data": return true
        case "result": return blockType == "image_generation_call"
        default: return name.hasSuffix("url") && text.hasPrefix("data:")
        }
    }
}
