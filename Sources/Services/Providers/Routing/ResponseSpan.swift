import Telemetry
import Tracing

/// Adds a provider's response to the span of its call, without content.
final class ResponseSpan: Sendable {
    private let span: any Tracing.Span

    init(_ span: any Tracing.Span) { self.span = span }

    /// A stream that another provider has overtaken is released without being read.
    deinit {
        if span.isRecording { span.end(errorType: "cancelled") }
    }

    func recordFirstChunk(after elapsed: Duration) {
        let seconds: Double = elapsed / Duration.seconds(1)
        span.updateAttributes { $0["gen_ai.response.time_to_first_chunk"] = seconds }
    }

    func record(_ event: ChatEvent) {
        switch event {
        case .model(let name): span.updateAttributes { $0["gen_ai.response.model"] = name }
        case .finish(let reason):
            let reasons = SpanAttribute.stringArray([reason.name])
            span.updateAttributes { $0["gen_ai.response.finish_reasons"] = reasons }
        case .usage(let usage):
            span.updateAttributes {
                $0["gen_ai.usage.input_tokens"] = usage.input
                $0["gen_ai.usage.output_tokens"] = usage.output
                $0["gen_ai.usage.cache_read.input_tokens"] = usage.cachedInput
                $0["gen_ai.usage.reasoning.output_tokens"] = usage.reasoning
            }
        case .text, .reasoning, .refusal, .toolCall, .original: break
        }
    }

    func end(failure: ProviderFailure?) { span.end(errorType: failure?.kind) }
}
