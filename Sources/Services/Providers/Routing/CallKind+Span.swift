import Synchronization
import Telemetry
import Tracing

extension ProviderGate.CallKind {
    /// Makes one call in a span of OpenTelemetry's GenAI conventions, without content. A stream ends its span itself.
    func traced<Value>(
        _ provider: ProviderConfiguration, step: Attribution.Step?, _ ask: () async -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        let (operation, model) =
            self == .embeddings ? ("embeddings", provider.embeddingModel ?? "") : ("chat", provider.model)
        guard let span = TraceContext.current?.startSpan("\(operation) \(model)", ofKind: .client) else {
            return await ask()
        }
        let start = ContinuousClock.now
        let answer = await LogContext.with(trace: span.traceContext, operation: ask)
        span.updateAttributes {
            $0["amas.version"] = step?.version
            $0["gen_ai.agent.name"] = step?.agent
            $0["gen_ai.agent.version"] = step?.version
            $0["gen_ai.conversation.id"] = step?.conversationID
            $0["gen_ai.operation.name"] = operation
            $0["gen_ai.provider.name"] = provider.id.text
            $0["gen_ai.request.model"] = model
            $0["gen_ai.request.stream"] = self == .stream
        }
        let response = ResponseSpan(span)
        if let usage = answer.usage, usage.input > 0 { response.record(.usage(usage)) }
        switch answer.result {
        case .failure(let failure): response.end(failure: failure)
        case .success(let value):
            if let stream = value as? OpenStream {
                response.recordFirstChunk(after: .now - start)
                stream.span.withLock { $0 = response }
                return answer
            }
            if let completion = value as? ChatCompletion {
                response.record(.model(completion.model))
                response.record(.finish(completion.finish))
            } else if let embeddings = value as? Embeddings {
                response.record(.model(embeddings.model))
            }
            response.end(failure: nil)
        }
        return answer
    }
}
