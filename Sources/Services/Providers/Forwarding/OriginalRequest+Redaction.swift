import JSON

extension OriginalRequest {
    private static let openingFields = [
        "tools", "system", "instructions", "response_format", "output_config", "output_format", "text",
    ]

    /// Rewrites every string, in unknown fields too, except for signed blocks, files, the IDs of calls and the names
    /// of tools.
    /// - Parameter arguments: rewrites the JSON text of a tool call's arguments.
    public mutating func rewrite(text: @escaping (String) -> String, arguments: @escaping (String) -> String) {
        let rewriter = TextRewriter(source: source, text: text, arguments: arguments)
        let conversationField = conversationField
        // A value is also redacted where it recurs, so the order is that in which the model reads.
        body.editChildren { name, value in
            if name == "tools" {
                rewriter.rewriteConversation(&value, under: name)
            } else if Self.openingFields.contains(name) {
                rewriter.rewriteAll(&value)
            }
        }
        body.edit(conversationField) { rewriter.rewriteConversation(&$0, under: conversationField) }
        body.editChildren { name, value in
            guard name != "model", name != conversationField, !Self.openingFields.contains(name) else { return }
            if name == "tool_choice" || name == "context_management" {
                rewriter.rewriteConversation(&value, under: name)
            } else if value.objectMembers.isEmpty, value.arrayElements.isEmpty {
                rewriter.rewriteMember(&value, named: name)
            } else {
                rewriter.rewriteArguments(&value)
            }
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

    /// - Parameter place: the name of the member that holds this node, or the array around it.
    func rewriteConversation(_ node: inout JSONNode, under place: String) {
        guard !node.isSigned else { return }
        node.editText(text)
        if node.objectMembers.contains(where: { !Self.isPlainName($0.name) && text($0.name) != $0.name }) {
            return rewriteArguments(&node)
        }
        let parent = node
        node.editChildren { name, child in
            if let value = child.stringValue {
                if Self.mustKeep(value, named: name.isEmpty ? place : name, in: parent, under: place) { return }
                if !parent.isBinaryData(name, child) { rewriteMember(&child, named: name) }
                return
            }
            if child.integerValue != nil { return rewriteMember(&child, named: name) }
            switch name {
            case "input", "arguments", "input_examples": rewriteArguments(&child)
            case "parameters", "input_schema", "output_schema": rewriteAll(&child)
            default: rewriteConversation(&child, under: name.isEmpty ? place : name)
            }
        }
    }

    /// Rewrites a string or a number. Outside the usual places of text, the member's name gives the detector its context.
    func rewriteMember(_ node: inout JSONNode, named name: String) {
        if name == "arguments" { return node.editText(arguments) }
        let isLongNumber = node.integerValue ?? 0 >= Self.smallestSensitiveNumber && name != "seed"
        guard isLongNumber || node.stringValue != nil && !Self.textFields.contains(name) else {
            return node.editText(text)
        }
        var member = JSONNode(JSONValue(members: [name: JSONValue(node)]))
        rewriteArguments(&member, readFrom: [])
        guard let value = member.objectMembers.first?.value, JSONValue(value) != JSONValue(node) else { return }
        node = value
    }

    /// Token limits and indexes are lower.
    private static let smallestSensitiveNumber: Int64 = 10_000_000
    private static let textFields: Set<String> = [
        "", "content", "description", "input", "name", "output", "prompt_cache_key", "reasoning", "reasoning_content",
        "refusal", "suffix", "text", "thinking",
    ]

    private static func isPlainName(_ name: String) -> Bool {
        name.utf8.allSatisfy { $0 == UInt8(ascii: "_") || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }
    }

    /// Whether a string belongs to the protocol, so that a placeholder in it would break the request.
    private static func mustKeep(_ value: String, named name: String, in parent: JSONNode, under place: String) -> Bool
    {
        switch name {
        case "content", "text": return false
        case "role", "type", "call_id", "tool_call_id", "tool_use_id", "thought_signature", "encrypted_content",
            "encrypted_index", "tool_name", "tool_names", "toolset_name", "namespace", "server_label", "server_name",
            "mcp_server_name", "allowed_tools", "exclude_tools", "clear_tool_inputs":
            return isIdentifier(value)
        case "id": return !parent.blockType.isEmpty && isIdentifier(value)
        case "name": return namesTool(parent, under: place) && isIdentifier(value)
        default:
            let isFile = fileFields.contains(name) || name == "url" && (place == "source" || fileFields.contains(place))
            return isFile && ImageSource.isExemptFromRedaction(value)
        }
    }

    private static let fileFields: Set<String> = ["audio_url", "document_url", "file_url", "image_url", "video_url"]
    private static let toolFields: Set<String> = [
        "custom", "definition", "function", "function_call", "reference", "remove", "tool", "tool_choice", "tools",
    ]

    /// Whether an object defines, calls or refers to a tool. A message's `name` is that of a person.
    private static func namesTool(_ object: JSONNode, under place: String) -> Bool {
        let type = object.blockType
        return toolFields.contains(place) || type.hasSuffix("tool_use") || type.hasSuffix("_call")
            || type.hasSuffix("_call_output") || object["role"]?.stringValue == "tool"
    }

    private static func isIdentifier(_ value: String) -> Bool {
        !value.utf8.contains { $0 <= UInt8(ascii: " ") || $0 == UInt8(ascii: "@") }
    }

    /// As text, the member names give the detector its context, and numbers are checked too.
    func rewriteArguments(_ node: inout JSONNode) { rewriteArguments(&node, readFrom: source) }

    private func rewriteArguments(_ node: inout JSONNode, readFrom source: [UInt8]) {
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
