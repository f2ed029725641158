import HTTPTypes
import Telemetry
import Tracing

// A request's span, by OpenTelemetry's conventions for HTTP servers.
extension Responder {
    /// Only for callers who are known: a stranger must not decide what a node records.
    func startSpan(_ call: inout Call, since start: ContinuousClock.Instant) {
        guard call.principal != nil, call.requestClass != .probe else {
            call.trace = call.trace.sampled(false)
            return
        }
        let caller = call.header(.traceparent).flatMap { TraceContext(traceparent: $0) }
        let span = context.tracer?.startRequest(
            "\(call.head.method.rawValue) \(call.template)", trace: call.trace,
            caller: caller?.traceID == call.trace.traceID ? caller : nil, since: .now - start)
        if let span { (call.span, call.trace) = (span, span.trace) }
    }

    func endSpan(_ call: Call, _ answer: Answer) {
        guard let span = call.span else { return }
        span.attributes = [
            "http.request.method": .string(call.head.method.rawValue), "http.route": .string(call.template),
            "http.response.status_code": .int64(Int64(answer.status)), "url.scheme": isSecure ? "https" : "http",
            "amas.request.id": .string(call.requestID.rawValue),
        ]
        span.end(errorType: answer.status >= 500 ? answer.problem?.rawValue ?? String(answer.status) : nil)
    }
}
