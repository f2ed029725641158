/// `POST /v2/chat` and `/v2/embed`: typed events, the usage in the last.
enum CohereDialect {
    static func question(_ body: JSON) throws(Refusal) -> Question {
        var question = try Question(body)
        question.maximumTokens = body["max_tokens"]?.integer
        let format = body["response_format"]
        if format?["type"]?.string == "json_object" {
            question.schema = format?["json_schema"] ?? format?["schema"] ?? .object([])
        }
        return question
    }

    static func whole(_ reply: Reply) -> Answer {
        let content: String
        if let tool = reply.tool {
            content = #""tool_plan":"\#(plan)","tool_calls":[\#(call(reply, tool, arguments: reply.text))]"#
        } else {
            content = #""content":[{"type":"text","text":\#(JSON.quoted(reply.text))}]"#
        }
        return Answer(
            #"{"id":"\#(reply.id)","finish_reason":"\#(finish(reply))","#
                + #""message":{"role":"assistant",\#(content)},"usage":\#(usage(reply))}"#)
    }

    static func stream(_ reply: Reply) -> Answer {
        var events = [
            event("message-start", #""id":"\#(reply.id)","delta":{"message":{"role":"assistant","content":[]}}"#)
        ]
        if let tool = reply.tool {
            events.append(event("tool-plan-delta", #""delta":{"message":{"tool_plan":"\#(plan)"}}"#))
            events.append(event("tool-call-start", callDelta(call(reply, tool, arguments: ""))))
            for piece in reply.pieces {
                events.append(
                    event("tool-call-delta", callDelta(#"{"function":{"arguments":\#(JSON.quoted(piece))}}"#)))
            }
            events.append(event("tool-call-end", #""index":0"#))
        } else {
            events.append(event("content-start", contentDelta(#""type":"text","text":"""#)))
            for piece in reply.pieces {
                events.append(event("content-delta", contentDelta(#""text":\#(JSON.quoted(piece))"#)))
            }
            events.append(event("content-end", #""index":0"#))
        }
        events.append(end(finish(reply), usage(reply)))
        return Answer(chunks: events)
    }

    /// What ends a stream in which something went wrong.
    static let errorEvent = end("ERROR", #"{"tokens":{"input_tokens":0,"output_tokens":0}}"#)

    static func embeddings(_ body: JSON) throws(Refusal) -> Answer {
        guard body["input_type"] != nil else { throw .missing("input_type") }
        let request = try Embeddings(
            model: body["model"], input: body["texts"], dimensions: body["output_dimension"])
        return Answer(
            #"{"id":"embed-1","embeddings":{"float":[\#(request.vectors.joined(separator: ","))]},"#
                + #""texts":[\#(request.texts.map(JSON.quoted).joined(separator: ","))],"#
                + #""meta":{"billed_units":{"input_tokens":\#(request.tokens)}},"response_type":"embeddings_by_type"}"#)
    }

    // MARK: parts

    private static let plan = "I will use the tool."

    private static func finish(_ reply: Reply) -> String {
        switch reply.finish {
        case .stop: "COMPLETE"
        case .length: "MAX_TOKENS"
        case .toolCall: "TOOL_CALL"
        }
    }

    private static func usage(_ reply: Reply) -> String {
        let tokens = #"{"input_tokens":\#(reply.inputTokens),"output_tokens":\#(reply.outputTokens)}"#
        return #"{"billed_units":\#(tokens),"tokens":\#(tokens)}"#
    }

    private static func call(_ reply: Reply, _ tool: String, arguments: String) -> String {
        let function = #"{"name":\#(JSON.quoted(tool)),"arguments":\#(JSON.quoted(arguments))}"#
        return #"{"id":"\#(tool)_\#(reply.id)","type":"function","function":\#(function)}"#
    }

    private static func callDelta(_ call: String) -> String {
        #""index":0,"delta":{"message":{"tool_calls":\#(call)}}"#
    }

    private static func contentDelta(_ content: String) -> String {
        #""index":0,"delta":{"message":{"content":{\#(content)}}}"#
    }

    private static func end(_ finish: String, _ usage: String) -> String {
        event("message-end", #""delta":{"finish_reason":"\#(finish)","usage":\#(usage)}"#)
    }

    private static func event(_ type: String, _ members: String) -> String {
        "event: \(type)\ndata: {\"type\":\"\(type)\",\(members)}\n\n"
    }
}
