import Access
import ClusterState
import HTTPTypes
import Orchestration
import Telemetry
import Tracing

// A request's span, by OpenTelemetry's conventions for HTTP servers.
extension Responder {
    /// Only for callers who are known: a stranger must not decide what a node records.
    func startSpan(_ call: inout Call, since start: ContinuousClock.Instant) {
        if call.isFromVisitor {
            // A trace's ID reaches the metrics and the ledger, so a visitor must not choose it.
            var random = BatchedRandom()
            call.trace = .continuing(traceparent: [], tracestate: [], sampled: false, using: &random)
        }
        guard call.principal != nil, call.requestClass != .probe else {
            call.trace = call.trace.sampled(false)
            return
        }
        let header = call.header(.traceparent).flatMap { Telemetry.TraceContext(traceparent: $0) }
        let caller = header?.traceID == call.trace.traceID ? header : nil
        let attempt = attemptTrace(of: call)
        if caller == nil, let attempt {
            var random = SystemRandomNumberGenerator()
            call.trace = attempt.child(using: &random)
        }
        // Requests without a rate limit, such as heartbeats, can be far more frequent than all others.
        let isRoutine = if case .exempt = call.traits.rateLimit { true } else { false }
        let span = context.tracer?.startRequest(
            "\(call.head.method.rawValue) \(call.template)", trace: call.trace, caller: caller ?? attempt,
            since: .now - start, isRoutine: isRoutine)
        guard let span else { return }
        if let attempt, attempt.traceID != span.trace.traceID { span.addLink(to: attempt) }
        call.span = span
        call.trace = span.trace
    }

    /// The span of the worker's attempt, if the caller's credential is its lease.
    private func attemptTrace(of call: Call) -> Telemetry.TraceContext? {
        guard let principal = call.principal, case .lease(let taskID, let step) = principal.credential,
            let key = TaskKey(tenant: principal.tenant, id: taskID), let task = context.cluster.state.task(key)
        else { return nil }
        return task.record.job(ofStep: step)?.attemptTrace(of: task.spec)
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
