public import JSON

/// A request in the same terms for every client format, for people to read.
extension ChatRequest {
    /// A client's numbers and flags that have a neutral name, or that do not affect the response.
    private static let omittedParameters: Set<String> = [
        "max_completion_tokens", "max_output_tokens", "stream", "store", "user",
    ]
    /// A client's other texts and objects are left out, because they may hold credentials, such as an MCP server's.
    private static let structuredParameters: Set<String> = [
        "thinking", "reasoning", "service_tier", "verbosity", "truncation", "logit_bias", "modalities",
        "chat_template_kwargs",
    ]

    /// What the request sets besides its model, messages and tools.
    public var describedParameters: [String: JSONValue] {
        var parameters: [String: JSONValue] = [:]
        parameters["max_tokens"] = maximumOutputTokens.map { .integer(Int64($0)) }
        parameters["expected_tokens"] = answerTokens.map { .integer(Int64($0)) }
        parameters["temperature"] = temperature.map(JSONValue.number)
        parameters["top_p"] = topP.map(JSONValue.number)
        parameters["seed"] = seed.map { .integer(Int64($0)) }
        parameters["reasoning_effort"] = reasoningEffort.map(JSONValue.string)
        if !stop.isEmpty { parameters["stop"] = .array(stop.map(JSONValue.string)) }
        switch toolChoice {
        case .automatic: break
        case .none: parameters["tool_choice"] = .string("none")
        case .required: parameters["tool_choice"] = .string("required")
        case .function(let name): parameters["tool_choice"] = JSONValue(members: ["name": .string(name)])
        }
        switch format {
        case .text: break
        case .json: parameters["response_format"] = JSONValue(members: ["type": "json_object"])
        case .jsonSchema(let name, let schema, let isStrict):
            parameters["response_format"] = JSONValue(members: [
                "type": "json_schema", "name": .string(name), "schema": schema, "strict": .bool(isStrict),
            ])
        }
        for member in original?.body.objectMembers ?? [] where Self.isDescribed(member) {
            parameters[member.name] = JSONValue(member.value)
        }
        return parameters
    }

    private static func isDescribed(_ member: JSONMember) -> Bool {
        switch member.value.value {
        case .null: false
        case .bool, .integer, .number: !omittedParameters.contains(member.name)
        case .string, .array, .object: structuredParameters.contains(member.name)
        }
    }

    /// The functions, and then the tools that the vendor defines. Those have null for their parameters.
    public var describedTools: [ToolDefinition] {
        let functions = Set(tools.map(\.name))
        let others = (original?.body["tools"]?.arrayElements ?? []).compactMap { tool -> ToolDefinition? in
            let name = (tool["name"] ?? tool["server_label"] ?? tool[tool.blockType]?["name"])?.stringValue
            guard !["", "function", "namespace"].contains(tool.blockType), !functions.contains(name ?? "") else {
                return nil
            }
            let description = tool["description"]?.stringValue ?? "A tool of type \(tool.blockType)."
            return ToolDefinition(name: name ?? tool.blockType, description: description, parameters: .null)
        }
        return tools + others
    }
}

extension ChatMessage {
    /// The type of each part that is not text.
    public var attachmentTypes: [String] {
        parts.compactMap { part -> String? in
            switch part {
            case .text: nil
            case .image: "image"
            case .file(let file): file.kind
            }
        }
    }
}
