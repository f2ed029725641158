import NIOHTTP1

/// `POST …/messages`: typed events, what was read in the first, what was written in the last but one.
enum AnthropicDialect {
    static func question(_ body: JSON, _ headers: HTTPHeaders) throws(Refusal) -> Question {
        guard headers.first(name: "anthropic-version") != nil else {
            throw Refusal(status: 400, meaning: .request, message: "anthropic-version: header is required")
        }
        var question = try Question(body)
        guard let limit = body["max_tokens"]?.integer else {
            throw Refusal(status: 400, meaning: .request, message: "max_tokens: Field required")
        }
        question.maximumTokens = limit
        question.schema = (body["output_config"]?["format"] ?? body["output_format"])?["schema"]
        return question
    }

    static func whole(_ reply: Reply) -> Answer {
        let content =
            if let tool = reply.tool {
                block(reply, tool, input: reply.finish == .length ? "{}" : reply.text)
            } else {
                reply.pieces.isEmpty ? "" : #"{"type":"text","text":\#(JSON.quoted(reply.text))}"#
            }
        return Answer(message(reply, content: content, reason: "\"\(reason(reply))\"", output: reply.outputTokens))
    }

    static func stream(_ reply: Reply) -> Answer {
        let start = message(reply, content: "", reason: "null", output: 1)
        var events = [event("message_start", #""message":\#(start)"#)]
        let block = reply.tool.map { self.block(reply, $0, input: "{}") } ?? #"{"type":"text","text":""}"#
        events.append(event("content_block_start", #""index":0,"content_block":\#(block)"#) + event("ping", nil))
        // A tool call without arguments has no JSON delta.
        let pieces = reply.tool != nil && reply.text == "{}" ? [] : reply.pieces
        for piece in pieces {
            let text = JSON.quoted(piece)
            let delta =
                reply.tool == nil
                ? #"{"type":"text_delta","text":\#(text)}"# : #"{"type":"input_json_delta","partial_json":\#(text)}"#
            events.append(event("content_block_delta", #""index":0,"delta":\#(delta)"#))
        }
        events.append(event("content_block_stop", #""index":0"#))
        let delta = #"{"stop_reason":"\#(reason(reply))","stop_sequence":null}"#
        events.append(
            event("message_delta", #""delta":\#(delta),"usage":{"output_tokens":\#(reply.outputTokens)}"#))
        events.append(event("message_stop", nil))
        return Answer(chunks: events)
    }

    /// An error in a stream whose status was 200.
    static func event(error: String) -> String { "event: error\ndata: \(error)\n\n" }

    // MARK: parts

    private static func reason(_ reply: Reply) -> String {
        switch reply.finish {
        case .stop: "end_turn"
        case .length: "max_tokens"
        case .toolCall: "tool_use"
        }
    }

    private static func block(_ reply: Reply, _ tool: String, input: String) -> String {
        #"{"type":"tool_use","id":"toolu_\#(reply.id)","name":\#(JSON.quoted(tool)),"input":\#(input)}"#
    }

    private static func message(_ reply: Reply, content: String, reason: String, output: Int) -> String {
        #"{"id":"msg_\#(reply.id)","type":"message","role":"assistant","model":\#(JSON.quoted(reply.model)),"#
            + #""content":[\#(content)],"stop_reason":\#(reason),"stop_sequence":null,"#
            + #""usage":{"input_tokens":\#(reply.inputTokens),"output_tokens":\#(output)}}"#
    }

    private static func event(_ type: String, _ members: String?) -> String {
        "event: \(type)\ndata: {\"type\":\"\(type)\"\(members.map { "," + $0 } ?? "")}\n\n"
    }
}
