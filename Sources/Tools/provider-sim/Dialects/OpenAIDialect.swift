/// `POST …/chat/completions` and `…/embeddings`, as eleven vendors and more speak it.
enum OpenAIDialect {
    static func question(_ body: JSON) throws(Refusal) -> Question {
        var question = try Question(body)
        question.wantsUsage = body["stream_options"]?["include_usage"]?.isTrue == true
        question.maximumTokens = (body["max_completion_tokens"] ?? body["max_tokens"])?.integer
        let format = body["response_format"]
        switch format?["type"]?.string {
        case "json_object"?: question.schema = .object([])
        case "json_schema"?: question.schema = format?["json_schema"]?["schema"] ?? .object([])
        default: break
        }
        return question
    }

    static func whole(_ reply: Reply, _ vendor: Vendor) -> Answer {
        var message = #""role":"assistant","content":\#(reply.tool == nil ? JSON.quoted(reply.text) : "null")"#
        if let name = vendor.reasoning { message += #","\#(name)":"\#(thought)""# }
        if let tool = reply.tool {
            message += #","tool_calls":[\#(call(reply, tool, arguments: reply.text))]"#
        }
        let choice = #"{"index":0,"message":{\#(message)},"logprobs":null,"finish_reason":\#(finish(reply))}"#
        return Answer(
            #"{"id":"chatcmpl-\#(reply.id)","object":"chat.completion","created":1750000000,"#
                + #""model":\#(JSON.quoted(reply.model)),"choices":[\#(choice)],"usage":\#(usage(reply, vendor))}"#)
    }

    static func stream(_ reply: Reply, _ vendor: Vendor, wantsUsage: Bool) -> Answer {
        let events = OpenAIStream(reply: reply, vendor: vendor, wantsUsage: wantsUsage).events
        let end = vendor.lineEnd + vendor.lineEnd
        return Answer(chunks: (events + ["[DONE]"]).map { "data: \($0)\(end)" })
    }

    /// An error in a stream whose status was 200.
    static func event(error: String, _ vendor: Vendor) -> String {
        guard vendor.error == .openRouter else { return "data: \(error)\(vendor.lineEnd)\(vendor.lineEnd)" }
        let choice = #"{"index":0,"delta":{"content":""},"finish_reason":"error"}"#
        return "data: \(error.dropLast()),\"choices\":[\(choice)]}\n\n"
    }

    static func embeddings(_ body: JSON) throws(Refusal) -> Answer {
        let request = try Embeddings(model: body["model"], input: body["input"], dimensions: body["dimensions"])
        let vectors = body["encoding_format"]?.string == "base64" ? request.base64Vectors : request.vectors
        let data = vectors.enumerated().map { index, vector in
            #"{"object":"embedding","index":\#(index),"embedding":\#(vector)}"#
        }
        let tokens = request.tokens
        return Answer(
            #"{"object":"list","data":[\#(data.joined(separator: ","))],"model":\#(JSON.quoted(request.model)),"#
                + #""usage":{"prompt_tokens":\#(tokens),"total_tokens":\#(tokens)}}"#)
    }

    // MARK: parts

    static let thought = "Counting words."
    static let thoughtTokens = 3

    static func finish(_ reply: Reply) -> String {
        switch reply.finish {
        case .stop: #""stop""#
        case .length: #""length""#
        case .toolCall: #""tool_calls""#
        }
    }

    static func call(_ reply: Reply, _ tool: String, arguments: String) -> String {
        let function = #"{"name":\#(JSON.quoted(tool)),"arguments":\#(JSON.quoted(arguments))}"#
        return #"{"index":0,"id":"call_\#(reply.id)","type":"function","function":\#(function)}"#
    }

    static func usage(_ reply: Reply, _ vendor: Vendor) -> String {
        let input = reply.inputTokens
        let thinking = vendor.reasoning == nil ? 0 : thoughtTokens
        let output = reply.outputTokens + thinking
        var usage = #"{"prompt_tokens":\#(input),"completion_tokens":\#(output),"total_tokens":\#(input + output)"#
        if thinking > 0 { usage += #","completion_tokens_details":{"reasoning_tokens":\#(thinking)}"# }
        // DeepSeek says what its cache saved in members of its own.
        if !vendor.bodyPreamble.isEmpty {
            usage += #","prompt_cache_hit_tokens":0,"prompt_cache_miss_tokens":\#(input)"#
        }
        return usage + "}"
    }
}
