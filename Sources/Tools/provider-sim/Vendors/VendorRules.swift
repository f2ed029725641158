/// A kind of request that a vendor rejects with status 400.
///
/// The rules deliberately share nothing with the router's catalogue, so that tests can detect a mistake in it.
struct VendorRule: Sendable {
    /// The first segment of the request path.
    let vendor: String
    let modelPrefix: String
    /// `{model}` is replaced by the requested model.
    let message: String
    let isViolated: @Sendable (JSON) -> Bool

    private init(_ vendor: String, model: String = "", _ message: String, when: @escaping @Sendable (JSON) -> Bool) {
        self.vendor = vendor
        modelPrefix = model
        self.message = message
        isViolated = when
    }

    /// - Throws: the error of the first rule that the request body violates.
    static func check(_ body: JSON, vendor: String, route: Route) throws(Refusal) {
        let model = body["model"]?.string ?? route.model
        for rule in all where rule.vendor == vendor && model.hasPrefix(rule.modelPrefix) && rule.isViolated(body) {
            throw Refusal(status: 400, meaning: .request, message: rule.message.replacing("{model}", with: model))
        }
    }

    private static let all: [VendorRule] = [
        VendorRule("openai", model: "gpt-5", "Unsupported parameter: 'stop' is not supported with this model.") {
            $0["stop"] != nil
        },
        VendorRule(
            "openai", model: "gpt-5.6",
            "Function tools with reasoning_effort are not supported for {model} in /v1/chat/completions. "
                + "To use function tools, use /v1/responses or set reasoning_effort to 'none'."
        ) { $0.hasTools && $0["reasoning_effort"]?.string != "none" },
        VendorRule("grok", "Argument not supported on this model: stop") { $0["stop"] != nil },
        VendorRule("kimi", "invalid temperature: only 1 is allowed for this model") {
            ($0["temperature"]?.double ?? 1) != 1
        },
        VendorRule("kimi", "a named tool_choice is not supported by this model") { $0.namesTool },
        VendorRule("kimi", "reasoning_content is missing in an assistant tool call message") { $0.omitsReasoning },
        VendorRule("deepseek", "Thinking mode does not support this tool_choice") {
            $0.isThinking && ($0.namesTool || $0["tool_choice"]?.string == "required")
        },
        VendorRule("deepseek", "Missing `reasoning_content` field in an assistant message with tool calls") {
            $0.omitsReasoning
        },
        VendorRule("cohere", "invalid request: p must be between 0.01 and 0.99") {
            !(0.01...0.99).contains($0["p"]?.double ?? 0.75)
        },
        VendorRule("cohere", "invalid request: response_format is not supported with tools") {
            $0.hasTools && $0["response_format"] != nil
        },
        VendorRule("cohere", "invalid request: total number of texts must be at most 96") {
            $0.list("texts").count > 96
        },
        VendorRule("gemini", "At most 100 requests can be in one batch.") { $0.list("requests").count > 100 },
        VendorRule("gemini", "The name in $ref in function_response.response does not match any part.") { body in
            let parts = body.list("contents").flatMap { $0.list("parts") }
            return parts.contains { $0["functionResponse"]?.hasReference == true }
        },
        VendorRule("gemini", "Function call has a missing or invalid thought_signature.") {
            $0.list("contents").contains(where: \.hasInvalidSignature)
        },
        VendorRule("anthropic", "messages: text content blocks must contain non-whitespace text") {
            $0.list("system").contains(where: \.hasBlankText)
                || $0.list("messages").contains { $0["content"]?.isBlank == true || $0.hasBlankText }
        },
        VendorRule("anthropic", "stop_sequences: each stop sequence must contain non-whitespace") {
            $0.list("stop_sequences").contains(where: \.isBlank)
        },
        VendorRule("anthropic", "output_config.format.schema: 'minimum' and 'maximum' are not supported") {
            $0.outputSchemas.contains { $0["minimum"] != nil || $0["maximum"] != nil }
        },
        VendorRule("anthropic", "output_config.format.schema: 'additionalProperties' must be false for objects") {
            $0.outputSchemas.contains(where: \.isOpenObject)
        },
        VendorRule("ollama", model: "phi3", "{model} does not support tools") { $0.hasTools },
    ]
}

// MARK: predicates

extension JSON {
    fileprivate func list(_ name: String) -> [JSON] { self[name]?.array ?? [] }

    private var memberValues: [JSON] {
        guard case .object(let members) = self else { return [] }
        return members.map(\.value)
    }

    fileprivate var double: Double? {
        guard case .number(let value) = self else { return integer.map { Double($0) } }
        return value
    }

    fileprivate var isBlank: Bool { string?.allSatisfy(\.isWhitespace) == true }
    fileprivate var hasTools: Bool { !list("tools").isEmpty }
    fileprivate var namesTool: Bool { self["tool_choice"]?["function"] != nil }

    fileprivate var isThinking: Bool {
        self["thinking"]?["type"]?.string != "disabled" && self["reasoning_effort"]?.string != "none"
    }

    fileprivate var omitsReasoning: Bool {
        list("messages").contains { !$0.list("tool_calls").isEmpty && $0["reasoning_content"]?.string == nil }
    }

    /// Whether this block, or one in its content, is a blank text block.
    fileprivate var hasBlankText: Bool {
        guard self["type"]?.string == "text" else { return list("content").contains(where: \.hasBlankText) }
        return self["text"]?.isBlank ?? true
    }

    /// Whether a member at any depth is named `$ref`.
    fileprivate var hasReference: Bool {
        guard case .object(let members) = self else { return array?.contains(where: \.hasReference) == true }
        return members.contains { $0.name == "$ref" || $0.value.hasReference }
    }

    /// Gemini signs only the first of parallel calls, so the others may omit the signature.
    fileprivate var hasInvalidSignature: Bool {
        list("parts").filter { $0["functionCall"] != nil }.enumerated().contains { index, part in
            guard let signature = part["thoughtSignature"]?.string else { return index == 0 }
            let expected = GeminiDialect.signature(for: part["functionCall"]?["name"]?.string ?? "")
            return signature != expected && signature != "skip_thought_signature_validator"
        }
    }

    fileprivate var outputSchemas: [JSON] { self["output_config"]?["format"]?["schema"]?.schemas ?? [] }

    /// This schema and all schemas nested in it.
    private var schemas: [JSON] {
        var nested: [JSON] = ["properties", "$defs", "definitions"].flatMap { self[$0]?.memberValues ?? [] }
        for name in ["items", "prefixItems", "anyOf", "oneOf", "allOf"] {
            if let value = self[name] { nested += value.array ?? [value] }
        }
        return [self] + nested.flatMap(\.schemas)
    }

    fileprivate var isOpenObject: Bool {
        if case .bool(false)? = self["additionalProperties"] { return false }
        return self["type"]?.string == "object" || list("type").contains { $0.string == "object" }
    }
}
