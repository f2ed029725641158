import HTTPTypes
package import Telemetry

/// The figures of this room.
package struct APIMetrics: Sendable {
    let activeRequests: Gauge
    private let requestDuration: HistogramFamily
    package let refusals: CounterFamily
    let policyDecisions: CounterFamily
    package let idempotencyReplays: Counter
    package let draining: Gauge
    private let accessDecisions: CounterFamily

    /// Room for every route with each status that it answers with.
    private static let requestSeries = 2048

    init(registry: MetricsRegistry) {
        activeRequests = registry.gauge("http_server_active_requests", help: "HTTP requests in flight.")
        requestDuration = registry.histograms(
            "http_server_request_duration_seconds", help: "Time from receiving the request headers to the response.",
            unit: .seconds,
            labels: ["http_request_method", "http_route", "http_response_status_code", "amas_request_class"],
            buckets: .http, maximumSeries: Self.requestSeries)
        accessDecisions = registry.counters(
            "amas_authz_decisions_total",
            help: "Requests that were authorized, or rejected with 401 or 403.",
            labels: [.known("decision", ["allowed", "unauthenticated", "forbidden"])])
        refusals = registry.counters(
            "amas_admission_rejections_total", help: "Requests rejected because of overload.",
            labels: [.known("reason", ["in_flight", "backlog", "budget", "idempotency_table", "window", "sockets", "rate"])])
        policyDecisions = registry.counters(
            "amas_policy_decisions_total",
            help: "Policy agent decisions on requests that the roles allow, and on each item of a list.",
            labels: [.known("decision", ["allowed", "denied", "unavailable"])])
        idempotencyReplays = registry.counter(
            "amas_idempotency_replays_total",
            help: "Idempotent replays: requests answered with the result of an earlier request.")
        draining = registry.gauge("amas_drain_state", help: "1 while the node is draining.")
    }

    /// Methods that are not ours are counted together: the label's values must stay few.
    package func observe(_ call: Call, _ status: Int, _ elapsed: Duration) {
        let known = ["GET", "HEAD", "POST", "OPTIONS", "PUT", "PATCH", "DELETE"]
        let method = known.contains(call.head.method.rawValue) ? call.head.method.rawValue : "_OTHER"
        requestDuration.with(method, call.template, String(status), call.requestClass.rawValue)
            .observe(elapsed, in: call.span?.trace)
        // A series must be there at zero, or `rate` misses the first outage of a route.
        if call.requestClass != .probe {
            _ = requestDuration.with(method, call.template, "503", call.requestClass.rawValue)
        }
        switch status {
        case 401: accessDecisions.with("unauthenticated").increment()
        case 403: accessDecisions.with("forbidden").increment()
        default: if call.principal != nil { accessDecisions.with("allowed").increment() }
        }
    }
}
