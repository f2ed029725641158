import FoundationEssentials

/// `POST …/models/{model}:generateContent` and its like. A stream has no end mark and no fragments of calls.
enum GeminiDialect {
    static func question(_ body: JSON, _ route: Route) throws(Refusal) -> Question {
        guard let contents = body["contents"]?.array, let last = contents.last else { throw .missing("contents") }
        guard contents.allSatisfy({ $0["parts"]?.array != nil }) else { throw .missing("contents.parts") }
        var question = Question(model: route.model, isStreamed: route.isStreamed)
        let configuration = body["generationConfig"]
        question.maximumTokens = configuration?["maxOutputTokens"]?.integer
        if configuration?["responseMimeType"]?.string == "application/json" {
            question.schema =
                configuration?["responseSchema"] ?? configuration?["responseJsonSchema"] ?? .object([])
        }
        let hasResult = last["parts"]?.array?.contains { $0["functionResponse"] != nil } == true
        let mode = body["toolConfig"]?["functionCallingConfig"]?["mode"]?.string
        if !hasResult, last["role"]?.string ?? "user" == "user", mode != "NONE" {
            let tools = body["tools"]?.array?.lazy.compactMap { $0["functionDeclarations"]?.array?.first }
            question.tool = tools?.first.flatMap(Question.Tool.init)
        }
        return question
    }

    static func whole(_ reply: Reply) -> Answer {
        Answer(response(reply, parts: parts(reply), isLast: true))
    }

    static func stream(_ reply: Reply, _ vendor: Vendor, asEvents: Bool) -> Answer {
        let texts = reply.tool == nil && !reply.pieces.isEmpty ? reply.pieces.map(text) : [parts(reply)]
        let responses = texts.enumerated().map { response(reply, parts: $1, isLast: $0 == texts.count - 1) }
        // Without `alt=sse` it is one JSON array.
        guard asEvents else { return Answer("[" + responses.joined(separator: ",\r\n") + "]") }
        return Answer(chunks: responses.map { event($0, vendor) })
    }

    static func event(_ json: String, _ vendor: Vendor) -> String { "data: \(json)\(vendor.lineEnd)\(vendor.lineEnd)" }

    /// `:embedContent` has one request in the body, `:batchEmbedContents` a list of them.
    static func embeddings(_ body: JSON, _ route: Route) throws(Refusal) -> Answer {
        let requests = body["requests"]?.array ?? [body]
        let texts = requests.compactMap { $0["content"]?["parts"]?.array?.first?["text"] }
        guard texts.count == requests.count else { throw .missing("content.parts.text") }
        let vectors = try Embeddings(
            model: .string(route.model), input: .array(texts), dimensions: requests.first?["outputDimensionality"]
        ).vectors.map { #"{"values":\#($0)}"# }
        let isBatch = body["requests"] != nil
        return Answer(
            isBatch ? #"{"embeddings":[\#(vectors.joined(separator: ","))]}"# : #"{"embedding":\#(vectors[0])}"#)
    }

    /// The thought signature of a call. It depends only on the tool's name, so verifying it needs no state.
    static func signature(for tool: String) -> String { Data("signed:\(tool)".utf8).base64EncodedString() }

    // MARK: parts

    private static func text(_ text: String) -> String { #"{"text":\#(JSON.quoted(text))}"# }

    private static func parts(_ reply: Reply) -> String {
        guard let tool = reply.tool else { return reply.pieces.isEmpty ? "" : text(reply.text) }
        // A call that was cut is not given at all.
        guard reply.finish != .length else { return "" }
        let call = #"{"name":\#(JSON.quoted(tool)),"args":\#(reply.text)}"#
        return #"{"functionCall":\#(call),"thoughtSignature":"\#(signature(for: tool))"}"#
    }

    private static func response(_ reply: Reply, parts: String, isLast: Bool) -> String {
        let reason = reply.finish == .length ? "MAX_TOKENS" : "STOP"
        let finish = isLast ? #","finishReason":"\#(reason)""# : ""
        let (input, output) = (reply.inputTokens, reply.outputTokens)
        return #"{"candidates":[{"content":{"parts":[\#(parts)],"role":"model"}\#(finish),"index":0}],"#
            + #""usageMetadata":{"promptTokenCount":\#(input),"candidatesTokenCount":\#(output),"#
            + #""totalTokenCount":\#(input + output)},"modelVersion":\#(JSON.quoted(reply.model)),"#
            + #""responseId":"\#(reply.id)"}"#
    }
}
