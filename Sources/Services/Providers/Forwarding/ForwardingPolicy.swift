import JSON

/// What a forwarded request may contain. All callers share the provider's key, so they must not reach each other's
/// stored objects, or change the model, the price or the retention of data, unless the operator allows it.
struct ForwardingPolicy {
    private static let restrictedParameters = vendorToolParameters.union([
        // The price.
        "access_programs", "best_of", "billing_policy", "fallback_credit_token", "inference_geo", "max_new_tokens",
        "n_predict", "priority", "prompt_cache_options.ttl", "reasoning.mode", "service_tier", "speed",
        "prompt_cache_breakpoint.ttl", "reasoning.experimental",
        // The model, and where it runs.
        "api_base", "api_key", "base_url", "chat_template", "extra_body", "extra_headers", "fallbacks",
        "kv_transfer_params", "lora", "lora_path", "models", "preset", "provider", "route", "anthropic_beta", "betas",
        "chat_template_kwargs.chat_template",
        // Retention, and stored objects.
        "cached_content", "container", "conversation", "diagnostics", "id_slot", "item_reference",
        "previous_response_id", "prompt", "prompt_cache_retention", "storage_routing", "store", "thread",
        "user_profile_id", "workspace_id", "background_options", "prompt_cache_options.comparison_response_id",
    ])
    private static let vendorToolParameters: Set<String> = [
        "compound_custom", "data_sources", "enable_search", "mcp_servers", "multi_agent", "plugins",
        "search_parameters", "search_settings", "web_search_options",
    ]
    /// With these, the vendor adds something that it has stored to the prompt.
    private static let storedInputParameters = storedObjectFields.union([
        "audio.id", "cached_content", "conversation", "item_reference", "preset", "previous_response_id", "prompt",
        "thread",
    ])
    private static let storedObjectFields: Set<String> = [
        "container_id", "file_id", "file_ids", "skill_id", "vector_store_ids", "video_id",
    ]
    /// These betas take effect without a field in the body.
    private static let restrictedBetas = ["context-1m", "fast-mode", "oauth"]
    private static let clientTools: Set<String> = [
        "", "apply_patch", "bash", "computer", "computer_use_preview", "custom", "function", "local_shell", "memory",
        "namespace", "text_editor", "browser_toolset", "computer_toolset", "wait",
    ]

    /// The client's headers that a provider receives.
    static func headers(of dialect: Dialect) -> [String] {
        switch dialect {
        case .anthropicMessages: ["anthropic-beta", "anthropic-version"]
        case .openAIResponses: ["openai-beta", "session-id", "x-openai-internal-codex-responses-lite"]
        case .openAIChat, .geminiContent, .cohereChat, .ollamaChat: []
        }
    }

    private var allowed: Set<String>
    private(set) var dropped: [String] = []
    /// Whether the request has an image or another file, which cannot be redacted.
    private(set) var hasOpaqueContent = false
    private var refusal: String?
    private var droppedTools: [JSONNode] = []

    init(_ provider: ProviderConfiguration) { allowed = provider.quirks.allowedParameters }

    func permits(_ name: String) -> Bool {
        if name == "prompt_cache_breakpoint.ttl", allowed.contains("prompt_cache_options.ttl") { return true }
        return !Self.restrictedParameters.contains(name) || allowed.contains(name)
    }

    func forwardsVendorTools(of request: OriginalRequest) -> Bool {
        isAnyUsed(of: allowed.filter { $0.hasPrefix("tools.") || Self.vendorToolParameters.contains($0) }, by: request)
    }

    func forwardsStoredInput(of request: OriginalRequest) -> Bool {
        isAnyUsed(of: allowed.intersection(Self.storedInputParameters), by: request)
    }

    /// Whether the request would lose something, or be refused, without these permissions.
    private func isAnyUsed(of permissions: Set<String>, by request: OriginalRequest) -> Bool {
        guard !permissions.isEmpty else { return false }
        var stricter = self
        stricter.allowed.subtract(permissions)
        return stricter.droppedParameters(of: request) != droppedParameters(of: request)
    }

    /// Nil if the request is refused.
    private func droppedParameters(of request: OriginalRequest) -> [String]? {
        var policy = self
        var request = request
        return (try? policy.apply(to: &request)).map { policy.dropped }
    }

    /// Returns the parameters of a translation without their restricted members.
    mutating func permitted(_ parameters: [JSONObject.Member]) -> [JSONObject.Member] {
        parameters.map { parameter in
            guard case .object = parameter.value else { return parameter }
            var node = JSONNode(parameter.value)
            removeNestedParameters(from: &node, named: parameter.name)
            return JSONObject.Member(name: parameter.name, value: JSONValue(node))
        }
    }

    mutating func apply(to request: inout OriginalRequest) throws(ProviderFailure) {
        let conversationField = request.conversationField
        removeParameters(from: &request.body, except: conversationField)
        request.body.editChildren { name, value in
            switch name {
            case conversationField, "system": checkContent(&value)
            case "tools": removeVendorTools(from: &value)
            default: removeNestedParameters(from: &value, named: name)
            }
        }
        if !droppedTools.isEmpty { removeDroppedTools(fromChoiceOf: &request.body) }
        if let tools = request.body["tools"], tools.isEdited, tools.arrayElements.isEmpty {
            request.body.set("tools", to: nil)
            request.body.set("tool_choice", to: nil)
        }
        if request.dialect == .openAIResponses {
            request.body.edit("input") { items in items.editChildren { _, item in checkItem(&item) } }
        }
        if let refusal { throw .refused(.unsupported, refusal) }

        let mayStore = request.dialect == .openAIResponses && permits("store")
        // The Responses API stores by default.
        if request.dialect == .openAIResponses, request.operation == .chat, !mayStore {
            request.body.set("store", to: false)
        }
        // Unsigned reasoning came from another provider, or refers to a stored item.
        if request.dialect != .openAIChat, !mayStore { request.removeReasoning { !$0.isSigned } }
        removeBetas(from: &request)
    }

    private mutating func removeParameters(from object: inout JSONNode, except exempt: String? = nil) {
        object.removeMembers { member in
            let name = member.name
            guard name != exempt else { return false }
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

    /// Removes restricted members such as `reasoning.mode`, at any depth.
    private mutating func removeNestedParameters(from node: inout JSONNode, named name: String) {
        switch name {
        // Any name may occur in a schema or in the caller's own data.
        case "parameters", "input_schema", "input_examples", "output_schema", "schema", "properties", "metadata": return
        case "reasoning", "prompt_cache_options", "prompt_cache_breakpoint", "chat_template_kwargs":
            node.removeMembers { member in
                let path = "\(name).\(member.name.lowercased())"
                if permits(path) && path.allSatisfy(\.isASCII) || Self.isHarmless(path, member.value) { return false }
                dropped.append(path)
                return true
            }
        default: break
        }
        node.editChildren { name, child in removeNestedParameters(from: &child, named: name) }
    }

    private static func isHarmless(_ name: String, _ value: JSONNode) -> Bool {
        if value.isNull || JSONValue(value) == false { return true }
        switch name {
        case "service_tier": return ["auto", "default", "flex", "standard_only"].contains(value.stringValue)
        case "speed", "reasoning.mode": return value.stringValue == "standard"
        case "prompt_cache_options.ttl", "prompt_cache_breakpoint.ttl": return value.stringValue == "30m"
        default: return false
        }
    }

    private mutating func removeVendorTools(from tools: inout JSONNode) {
        // A configuration update has lists such as `add` and `replace`, whose entries wrap the tools.
        guard tools.objectMembers.isEmpty else {
            return tools.editChildren { _, list in removeVendorTools(from: &list) }
        }
        tools.removeElements { entry in
            guard let tool = permits(tool: entry) ? entry["definition"] : entry, !permits(tool: tool) else {
                return false
            }
            dropped.append("tools.\(tool.blockType)")
            droppedTools.append(tool)
            return true
        }
        tools.editChildren { _, tool in checkTool(&tool) }
    }

    private mutating func checkTool(_ tool: inout JSONNode) {
        tool.editChildren { name, child in
            switch name {
            case "tools": removeVendorTools(from: &child)
            case "definition": checkTool(&child)
            case "container" where child.stringValue != nil: refuse("container_id")
            case "container", "environment", "input_image_mask": checkContent(&child)
            default: removeNestedParameters(from: &child, named: name)
            }
        }
    }

    /// A provider rejects a choice that names a tool which it was not given.
    private mutating func removeDroppedTools(fromChoiceOf body: inout JSONNode) {
        guard var choice = body["tool_choice"] else { return }
        let names = Set(droppedTools.compactMap { $0["name"]?.stringValue })
        let types = Set(droppedTools.map(\.blockType))
        func isDropped(_ reference: JSONNode) -> Bool {
            let type = reference.blockType
            return type == "tool" ? names.contains(reference["name"]?.stringValue ?? "") : types.contains(type)
        }
        choice.edit("tools") { $0.removeElements(where: isDropped) }
        if isDropped(choice) {
            body.set("tool_choice", to: nil)
            dropped.append("tool_choice")
        } else if let remaining = choice["tools"], remaining.isEdited {
            body.set("tool_choice", to: remaining.arrayElements.isEmpty ? .string("none") : JSONValue(choice))
        }
    }

    /// The vendor completes an item that has an ID but no content from what it has stored.
    private mutating func checkItem(_ item: inout JSONNode) {
        let type = item.blockType
        if type == "configuration_update" { return removeParameters(from: &item) }
        guard item.given("id") != nil, type != "reasoning", type != "compaction_trigger" else { return }
        let hasContent =
            type == "image_generation_call"
            ? item["result"]?.stringValue?.isEmpty == false
            : item.objectMembers.contains { !$0.value.isNull && !["id", "type", "status"].contains($0.name) }
        if !hasContent { refuse("item_reference") }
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
            case "reasoning", "prompt_cache_options", "prompt_cache_breakpoint":
                removeNestedParameters(from: &child, named: name)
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

    private mutating func removeBetas(from request: inout OriginalRequest) {
        request.betaFlags.removeAll { flag in
            guard let family = Self.restrictedBetas.first(where: flag.lowercased().hasPrefix),
                !allowed.contains("beta.\(family)")
            else { return false }
            dropped.append("beta.\(family)")
            return true
        }
    }
}
