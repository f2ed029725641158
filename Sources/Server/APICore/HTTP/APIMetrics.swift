import HTTPTypes
import Telemetry

/// The figures of this room.
struct APIMetrics: Sendable {
    let activeRequests: Gauge
    private let requestDuration: HistogramFamily
    let refusals: CounterFamily
    let policyDecisions: CounterFamily
    let idempotencyReplays: Counter
    let deletedTasks: Counter
    let sockets: Gauge
    let eventStreams: Gauge
    let subscriptions: Gauge
    let socketResumes: CounterFamily
    let socketDisconnects: CounterFamily
    let socketEvents: Counter
    let socketReplays: Counter
    let socketQueue: Gauge
    let eventLag: Histogram
    let draining: Gauge
    private let accessDecisions: CounterFamily
    let brokenAuditChains: Counter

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
        brokenAuditChains = registry.counter(
            "amas_audit_verify_failures_total", help: "Audit verifications that found the chain broken.")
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
        deletedTasks = registry.counter("amas_tasks_deleted_total", help: "Tasks deleted on request.")
        sockets = registry.gauge("amas_websocket_connections_active", help: "Open WebSockets.")
        eventStreams = registry.gauge(
            "amas_event_streams_active", help: "Open event streams (text/event-stream).")
        subscriptions = registry.gauge("amas_ws_subscriptions", help: "Active channel subscriptions.")
        socketResumes = registry.counters(
            "amas_ws_resume_total", help: "Subscriptions that resumed from an offset.",
            labels: [.known("result", ["recovered", "gone", "other_epoch"])])
        socketDisconnects = registry.counters(
            "amas_ws_disconnects_total", help: "WebSockets closed, by close code.", labels: ["code"])
        socketEvents = registry.counter("amas_ws_events_sent_total", help: "Events sent to clients.")
        socketReplays = registry.counter(
            "amas_ws_events_replayed_total", help: "Events replayed to a client that had missed them.")
        socketQueue = registry.gauge(
            "amas_ws_send_queue_bytes", help: "Bytes buffered for slow clients.", unit: .bytes)
        eventLag = registry.histogram(
            "amas_ws_event_lag_seconds", help: "Delay from an event's timestamp until it is sent.", unit: .seconds,
            buckets: .network)
        draining = registry.gauge("amas_drain_state", help: "1 while the node is draining.")
    }

    /// Methods that are not ours are counted together: the label's values must stay few.
    func observe(_ call: Call, _ status: Int, _ elapsed: Duration) {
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
