/// `POST /api/chat` and `/api/embed`: a line of JSON for each piece, streamed unless told not to; durations in
/// nanoseconds.
enum OllamaDialect {
    static func question(_ body: JSON) throws(Refusal) -> Question {
        var question = try Question(body)
        if case .bool(false)? = body["stream"] { question.isStreamed = false } else { question.isStreamed = true }
        question.maximumTokens = body["options"]?["num_predict"]?.integer.flatMap { $0 < 0 ? nil : $0 }
        if let format = body["format"] { question.schema = format.string == nil ? format : .object([]) }
        return question
    }

    static func whole(_ reply: Reply) -> Answer { Answer(line(reply, message(reply), isLast: true)) }

    static func stream(_ reply: Reply) -> Answer {
        var lines = reply.tool == nil ? reply.pieces.map { line(reply, content($0), isLast: false) } : []
        if reply.tool != nil { lines.append(line(reply, message(reply), isLast: false)) }
        lines.append(line(reply, content(""), isLast: true))
        return Answer(chunks: lines.map { $0 + "\n" }, contentType: "application/x-ndjson")
    }

    static func embeddings(_ body: JSON) throws(Refusal) -> Answer {
        let request = try Embeddings(model: body["model"], input: body["input"], dimensions: body["dimensions"])
        return Answer(
            #"{"model":\#(JSON.quoted(request.model)),"embeddings":[\#(request.vectors.joined(separator: ","))],"#
                + #""total_duration":14143917,"load_duration":1019500,"prompt_eval_count":\#(request.tokens)}"#)
    }

    // MARK: parts

    private static func content(_ text: String) -> String { #"{"role":"assistant","content":\#(JSON.quoted(text))}"# }

    /// Arguments are an object here, not a text that holds one; a call that was cut is not given at all.
    private static func message(_ reply: Reply) -> String {
        guard let tool = reply.tool else { return content(reply.text) }
        guard reply.finish != .length else { return content("") }
        let function = #"{"name":\#(JSON.quoted(tool)),"arguments":\#(reply.text)}"#
        return #"{"role":"assistant","content":"","tool_calls":[{"function":\#(function)}]}"#
    }

    private static func line(_ reply: Reply, _ message: String, isLast: Bool) -> String {
        let start =
            #"{"model":\#(JSON.quoted(reply.model)),"created_at":"2025-06-15T15:06:40.123456789Z","#
            + #""message":\#(message)"#
        guard isLast else { return start + #","done":false}"# }
        let reason = reply.finish == .length ? "length" : "stop"
        return start + #","done":true,"done_reason":"\#(reason)","total_duration":4883583458,"load_duration":1334875,"#
            + #""prompt_eval_count":\#(reply.inputTokens),"prompt_eval_duration":342546000,"#
            + #""eval_count":\#(reply.outputTokens),"eval_duration":4535599000}"#
    }
}
