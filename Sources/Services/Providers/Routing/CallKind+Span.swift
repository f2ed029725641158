import Telemetry
import Tracing

extension ProviderGate.CallKind {
    /// Makes one call in a span of OpenTelemetry's GenAI conventions, without content. That of a stream ends with the first word.
    func traced<Value>(
        _ provider: ProviderConfiguration, workerVersion: String?, _ ask: () async -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        let (operation, model) =
            self == .embeddings ? ("embeddings", provider.embeddingModel ?? "") : ("chat", provider.model)
        guard let span = TraceContext.current?.startSpan("\(operation) \(model)", ofKind: .client) else {
            return await ask()
        }
        let answer = await LogContext.with(trace: span.traceContext, operation: ask)
        span.updateAttributes {
            $0["amas.version"] = workerVersion
            $0["gen_ai.operation.name"] = operation
            $0["gen_ai.provider.name"] = provider.id.text
            $0["gen_ai.request.model"] = model
            $0["gen_ai.request.stream"] = self == .stream
            $0["gen_ai.usage.input_tokens"] = answer.usage?.input
            $0["gen_ai.usage.output_tokens"] = answer.usage?.output
        }
        switch answer.result {
        case .success: span.end()
        case .failure(let failure): span.end(errorType: failure.kind)
        }
        return answer
    }
}
