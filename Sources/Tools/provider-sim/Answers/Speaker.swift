/// Puts replies and errors into a vendor's form.
struct Speaker {
    let dialect: Dialect
    let vendor: Vendor

    func answer(_ reply: Reply, to question: Question, asEvents: Bool) -> Answer {
        guard question.isStreamed else {
            var answer =
                switch dialect {
                case .openAI: OpenAIDialect.whole(reply, vendor)
                case .gemini: GeminiDialect.whole(reply)
                case .cohere: CohereDialect.whole(reply)
                case .anthropic: AnthropicDialect.whole(reply)
                case .ollama: OllamaDialect.whole(reply)
                }
            answer.preamble = vendor.bodyPreamble
            return answer
        }
        var answer =
            switch dialect {
            case .openAI: OpenAIDialect.stream(reply, vendor, wantsUsage: question.wantsUsage)
            case .gemini: GeminiDialect.stream(reply, vendor, asEvents: asEvents)
            case .cohere: CohereDialect.stream(reply)
            case .anthropic: AnthropicDialect.stream(reply)
            case .ollama: OllamaDialect.stream(reply)
            }
        answer.preamble = vendor.streamPreamble
        return answer
    }

    func refusal(_ refusal: Refusal) -> Answer {
        var code = vendor.errorCode(refusal.meaning)
        code.message = refusal.message ?? code.message
        return Answer(vendor.error.body(refusal.status, code, retrySeconds: nil), status: refusal.status)
    }

    /// The answer with the fault, if it is one of content; the others are ``Script``'s.
    func spoil(_ answer: Answer, by fault: Fault) -> Answer {
        switch fault.kind {
        case .hang, .stall, .slow, .cut, .reset, .huge, .empty: return answer
        case .status:
            var result = Answer(error(fault), status: fault.status)
            // Gemini says it in the body alone.
            if vendor.error != .gemini { result.headers = fault.retryAfter?.headers ?? "" }
            return result
        case .contentType:
            var page = Answer("<!DOCTYPE html><html><title>Just a moment...</title><body>Please wait.</body></html>")
            page.contentType = "text/html; charset=utf-8"
            return page
        case .malformed:
            let kept = answer.isStreamed ? min(fault.afterChunks, answer.chunks.count - 1) : 0
            let broken = String(answer.chunks[kept].prefix(answer.chunks[kept].count / 2))
            return replaceEnd(of: answer, after: kept, by: broken + (answer.isStreamed ? "\n\n" : ""))
        case .inBand:
            guard answer.isStreamed else { return Answer(error(fault)) }
            return replaceEnd(of: answer, after: fault.afterChunks, by: errorEvent(error(fault)))
        }
    }

    private func replaceEnd(of answer: Answer, after count: Int, by end: String) -> Answer {
        var result = answer
        result.chunks = answer.chunks.prefix(count) + [end]
        return result
    }

    private func error(_ fault: Fault) -> String {
        let code = vendor.errorCode(fault.meaning ?? Meaning(status: fault.status))
        return vendor.error.body(fault.status, code, retrySeconds: fault.retryAfter?.seconds)
    }

    /// How an error arrives in a stream that has begun.
    private func errorEvent(_ error: String) -> String {
        switch dialect {
        case .openAI: OpenAIDialect.event(error: error, vendor)
        case .gemini: GeminiDialect.event(error, vendor)
        case .cohere: CohereDialect.errorEvent
        case .anthropic: AnthropicDialect.event(error: error)
        case .ollama: error + "\n"
        }
    }
}
