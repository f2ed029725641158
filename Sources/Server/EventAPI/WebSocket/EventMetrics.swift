import Telemetry

/// The metrics of WebSockets and event streams.
struct EventMetrics: Sendable {
    /// Shared with the server.
    let refusals: CounterFamily
    let sockets: Gauge
    let eventStreams: Gauge
    let subscriptions: Gauge
    let socketResumes: CounterFamily
    let socketDisconnects: CounterFamily
    let socketEvents: Counter
    let socketReplays: Counter
    let socketQueue: Gauge
    let eventLag: Histogram

    init(registry: MetricsRegistry, refusals: CounterFamily) {
        self.refusals = refusals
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
    }
}
