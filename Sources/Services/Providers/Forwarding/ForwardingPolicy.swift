import JSON

/// What a forwarded request may contain. All callers share the provider's key, so they must not reach each other's
/// stored objects, or change the model, the price or the retention of data, unless the operator allows it.
struct ForwardingPolicy {
    private static let restrictedParameters: Set<String> = [
        // The price.
        "access_programs", "best_of", "billing_policy", "fallback_credit_token", "inference_geo", "max_new_tokens",
        "n_predict", "priority", "prompt_cache_options.ttl", "reasoning.mode", "service_tier", "speed",
        // The model, and where it runs.
        "api_base", "api_key", "base_url", "chat_template", "extra_body", "extra_headers", "fallbacks",
        "kv_transfer_params", "lora", "lora_path", "models", "preset", "provider", "route", "anthropic_beta", "betas",
        // Retention, and stored objects.
        "cached_content", "container", "conversation", "diagnostics", "id_slot", "item_reference",
        "previous_response_id", "prompt", "prompt_cache_retention", "storage_routing", "store", "thread",
        "user_profile_id", "workspace_id",
        // Tools that the vendor runs.
        "compound_custom", "data_sources", "enable_search", "mcp_servers", "multi_agent", "plugins",
        "search_parameters",
        "search_settings", "web_search_options",
    ]
    private static let storedObjectFields: Set<String> = [
        "container_id", "file_id", "file_ids", "skill_id", "vector_store_ids", "video_id",
    ]
    /// These betas take effect without a field in the body.
    private static let restrictedBetas = ["context-1m", "fast-mode", "oauth"]
    private static let clientTools: Set<String> = [
        "", "apply_patch", "bash", "computer", "computer_use_preview", "custom", "function", "local_shell", "memory",
        "namespace", "text_editor",
    ]

    /// The client's headers that a provider receives.
    static func headers(of dialect: Dialect) -> [String] {
        switch dialect {
        case .anthropicMessages: ["anthropic-beta", "anthropic-version"]
        case .openAIResponses: ["openai-beta", "session-id", "x-openai-internal-codex-responses-lite"]
        case .openAIChat, .geminiContent, .cohereChat, .ollamaChat: []
        }
    }

    private let allowed: Set<String>
    private(set) var dropped: [String] = []
    /// Whether the request has an image or another file, which cannot be redacted.
    private(set) var hasOpaqueContent = false
    private var refusal: String?

    init(_ provider: ProviderConfiguration) { allowed = provider.quirks.allowedParameters }

    func permits(_ name: String) -> Bool { !Self.restrictedParameters.contains(name) || allowed.contains(name) }

    mutating func apply(to request: inout OriginalRequest) throws(ProviderFailure) {
        removeParameters(from: &request.body, prefix: "")
        request.body.edit("reasoning") { removeParameters(from: &$0, prefix: "reasoning.") }
        request.body.edit("prompt_cache_options") { removeParameters(from: &$0, prefix: "prompt_cache_options.") }
        request.body.edit("tools") { removeVendorTools(from: &$0) }
        if let tools = request.body["tools"], tools.isEdited, tools.arrayElements.isEmpty {
            request.body.set("tools", to: nil)
            request.body.set("tool_choice", to: nil)
        }
        request.body.edit(request.conversationField) { checkContent(&$0) }
        request.body.edit("system") { checkContent(&$0) }
        if let refusal { throw .refused(.unsupported, refusal) }

        let mayStore = request.dialect == .openAIResponses && permits("store")
        // The Responses API stores by default.
        if request.dialect == .openAIResponses, !mayStore { request.body.set("store", to: false) }
        // Unsigned reasoning came from another provider, or refers to a stored item.
        if request.dialect != .openAIChat, !mayStore { request.removeReasoning { !$0.isSigned } }
        removeBetas(from: &request.headers)
    }

    private mutating func removeParameters(from object: inout JSONNode, prefix: String) {
        object.removeMembers { member in
            let name = prefix + member.name
            // Some servers ignore case, and would read `Model` as `model`.
            let isLowercase = name.utf8.allSatisfy {
                $0 < 0x80 && !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0)
            }
            if isLowercase ? permits(name) || Self.isHarmless(name, member.value) : allowed.contains(name) {
                return false
            }
            dropped.append(name)
            return true
        }
    }

    private static func isHarmless(_ name: String, _ value: JSONNode) -> Bool {
        if value.isNull || JSONValue(value) == false { return true }
        switch name {
        case "service_tier": return ["auto", "default", "flex", "standard_only"].contains(value.stringValue)
        case "speed", "reasoning.mode": return value.stringValue == "standard"
        default: return false
        }
    }

    private mutating func removeVendorTools(from tools: inout JSONNode) {
        tools.removeElements { tool in
            guard !permits(tool: tool) else { return false }
            dropped.append("tools.\(tool.blockType)")
            return true
        }
        tools.editChildren { _, tool in tool.edit("tools") { removeVendorTools(from: &$0) } }
    }

    private func permits(tool: JSONNode) -> Bool {
        let type = tool.blockType
        let family = Self.withoutVersion(type)
        if Self.clientTools.contains(family) { return true }
        if type == "shell", tool["environment"]?.blockType == "local" { return true }
        if type == "tool_search", tool["execution"]?.stringValue == "client" { return true }
        return allowed.contains("tools.\(family)") || allowed.contains("tools.\(type)")
    }

    /// Removes the date from names such as `bash_20250124`.
    private static func withoutVersion(_ name: String) -> String {
        String(name.dropLast(name.reversed().prefix { $0.isNumber || $0 == "_" }.count))
    }

    private mutating func checkContent(_ node: inout JSONNode, isFile: Bool = false) {
        let parent = node
        node.editChildren { name, child in
            switch name {
            // These hold text, or a tool's own data, in which any name may occur.
            case "role", "type", "text", "input", "input_schema", "input_examples", "arguments", "annotations",
                "citations":
                break
            case "tools": removeVendorTools(from: &child)
            case "definition": if !permits(tool: child) { refuse("tools.\(child.blockType)") }
            case "audio" where child["id"] != nil: refuse("audio.id")
            default:
                if Self.storedObjectFields.contains(name), !child.isNull { refuse(name) }
                if parent.isBinaryData(name, child) || name == "images" { hasOpaqueContent = true }
                let namesFile = name.hasSuffix("_url") || isFile && name == "url"
                if namesFile, let url = child.stringValue { checkFile(url) }
                checkContent(&child, isFile: namesFile || name == "source")
            }
        }
    }

    /// A model server might read a `file:` URL from its own disk.
    private mutating func checkFile(_ url: String) {
        hasOpaqueContent = true
        guard !["data:", "https://", "http://"].contains(where: url.hasPrefix) else { return }
        refusal = "a file must be an http(s) URL or base64 data"
    }

    private mutating func refuse(_ name: String) {
        guard !allowed.contains(name) else { return }
        refusal =
            "\(name.prefix(64)) needs an entry in the provider's allow_parameters, because all callers share its key"
    }

    private mutating func removeBetas(from headers: inout [OriginalRequest.Header]) {
        guard let position = headers.firstIndex(where: { $0.name == "anthropic-beta" }) else { return }
        let kept = headers[position].value.split(separator: ",").filter { value in
            let beta = value.drop(while: \.isWhitespace).lowercased()
            guard let family = Self.restrictedBetas.first(where: beta.hasPrefix), !allowed.contains("beta.\(family)")
            else { return true }
            dropped.append("beta.\(family)")
            return false
        }
        headers[position].value = kept.joined(separator: ",")
        if kept.isEmpty { headers.remove(at: position) }
    }
}
