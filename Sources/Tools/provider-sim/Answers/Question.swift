/// A chat request without its dialect.
struct Question {
    var model: String
    var isStreamed = false
    /// `stream_options.include_usage`
    var wantsUsage = false
    var maximumTokens: Int?
    /// The tool to be called; nil if the answer is text.
    var tool: Tool?
    /// What the answer has to fit, if it has to be JSON.
    var schema: JSON?

    struct Tool {
        var name: String
        var parameters: JSON

        /// In the form of any dialect.
        init?(_ tool: JSON) {
            let function = tool["function"] ?? tool
            guard let name = function["name"]?.string else { return nil }
            self.name = name
            parameters =
                function["parameters"] ?? function["input_schema"] ?? function["parametersJsonSchema"] ?? .object([])
        }
    }

    /// What OpenAI, Cohere, Anthropic and Ollama have in common.
    /// - Throws: if the model, the messages or the role of one of them is missing.
    init(_ body: JSON) throws(Refusal) {
        guard let model = body["model"]?.string else { throw .missing("model") }
        guard let messages = body["messages"]?.array, let last = messages.last else { throw .missing("messages") }
        guard messages.allSatisfy({ $0["role"]?.string != nil }) else { throw .missing("messages.role") }
        self.model = model
        isStreamed = body["stream"]?.isTrue == true
        let hasResult = last["content"]?.array?.contains { $0["type"]?.string == "tool_result" } == true
        guard last["role"]?.string == "user", !hasResult else { return }
        tool = Question.choice(of: body["tools"]?.array ?? [], body["tool_choice"])
    }

    init(model: String, isStreamed: Bool) {
        self.model = model
        self.isStreamed = isStreamed
    }

    /// The tool that is named, else the first, unless none may be called.
    private static func choice(of tools: [JSON], _ choice: JSON?) -> Tool? {
        guard !tools.isEmpty, (choice?.string ?? choice?["type"]?.string)?.lowercased() != "none" else { return nil }
        let named = choice?["function"]?["name"]?.string ?? choice?["name"]?.string
        let all = tools.lazy.compactMap(Tool.init)
        return named.map { name in all.first { $0.name == name } } ?? all.first
    }
}

/// Why a request is not answered: the client's fault.
struct Refusal: Error {
    var status: Int
    var meaning: Meaning
    /// Nil for the vendor's usual words.
    var message: String?

    static func missing(_ field: String) -> Refusal {
        Refusal(status: 400, meaning: .request, message: "'\(field)' is a required property")
    }
}
