/// The events of one streamed answer in OpenAI's dialect, without the last, `[DONE]`.
struct OpenAIStream {
    let reply: Reply
    let vendor: Vendor
    let wantsUsage: Bool

    var events: [String] {
        var events = [event(delta: #"{"role":"assistant","content":""}"#)]
        if let name = vendor.reasoning { events.append(event(delta: #"{"\#(name)":"\#(OpenAIDialect.thought)"}"#)) }
        if let tool = reply.tool {
            let call = OpenAIDialect.call(reply, tool, arguments: "")
            events.append(event(delta: #"{"tool_calls":[\#(call)]}"#))
            for piece in reply.pieces {
                let function = #"{"arguments":\#(JSON.quoted(piece))}"#
                events.append(event(delta: #"{"tool_calls":[{"index":0,"function":\#(function)}]}"#))
            }
        } else {
            for piece in reply.pieces { events.append(event(delta: #"{"content":\#(JSON.quoted(piece))}"#)) }
        }
        return events + ending
    }

    private var ending: [String] {
        let usage = OpenAIDialect.usage(reply, vendor)
        let last = #"{"index":0,"delta":{},"finish_reason":\#(OpenAIDialect.finish(reply))"#
        let alone = chunk(choices: "", #","usage":\#(usage)"#)
        return switch vendor.usage {
        case .ownChunkIfAsked:
            wantsUsage ? [chunk(choices: last + "}", #","usage":null"#), alone] : [chunk(choices: last + "}")]
        case .ownChunk: [chunk(choices: last + "}"), alone]
        case .lastChunk: [chunk(choices: last + "}", #","usage":\#(usage)"#)]
        case .lastButOne: [alone, chunk(choices: last + "}")]
        case .choice: [chunk(choices: last + #","usage":\#(usage)}"#)]
        case .groq: [chunk(choices: last + "}", #","x_groq":{"id":"req_\#(reply.id)","usage":\#(usage)}"#)]
        }
    }

    private func event(delta: String) -> String {
        // Whoever is asked for the usage at the end says with each chunk before that there is none yet.
        let isPromised = wantsUsage && vendor.usage == .ownChunkIfAsked
        return chunk(
            choices: #"{"index":0,"delta":\#(delta),"finish_reason":null}"#, isPromised ? #","usage":null"# : "")
    }

    private func chunk(choices: String, _ rest: String = "") -> String {
        #"{"id":"chatcmpl-\#(reply.id)","object":"chat.completion.chunk","created":1750000000,"#
            + #""model":\#(JSON.quoted(reply.model)),"choices":[\#(choices)]\#(rest)}"#
    }
}
