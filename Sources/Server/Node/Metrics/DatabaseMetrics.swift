import Postgres
import Telemetry
import Tracing

/// What the connections to PostgreSQL do, under the names of OpenTelemetry's conventions for database clients.
struct DatabaseMetrics: PostgresObserver {
    private let duration: HistogramFamily
    private let changes: CounterFamily
    private let registry: MetricsRegistry

    init(registry: MetricsRegistry) {
        self.registry = registry
        duration = registry.histograms(
            "db_client_operation_duration_seconds",
            help: "Duration of database operations, including the wait for a connection.", unit: .seconds,
            labels: ["db_system_name", "db_operation_name", "error_type"], buckets: .database)
        changes = registry.counters(
            "amas_db_connection_changes_total", help: "Connections opened, lost, and refused.",
            labels: [.known("change", ["opened", "lost", "refused"])])
    }

    /// - Parameter pools: by what they are for.
    func register(_ pools: [(name: String, pool: PostgresPool)]) {
        func gauge(_ name: String, _ help: String, _ value: @escaping @Sendable (PostgresPoolUsage) -> Int) {
            registry.gauges(
                name, help: help, labels: [Self.pool],
                sampledBy: { pools.map { MetricSample([$0.name], Double(value($0.pool.usage))) } })
        }
        gauge("db_client_connection_max", "Maximum size of the connection pool.") { $0.connections }
        gauge("db_client_connection_pending_requests", "Requests waiting for a connection.") { $0.queued }
        // The conventions end it in `_count`, which Prometheus keeps for histograms.
        registry.gauges(
            "db_client_connections", help: "Open connections: idle or used.",
            labels: [Self.pool, "db_client_connection_state"],
            sampledBy: {
                pools.flatMap { name, pool in
                    let usage = pool.usage
                    let used = min(usage.busy, usage.connected)
                    return [("used", used), ("idle", usage.connected - used)].map {
                        MetricSample([name, $0], Double($1))
                    }
                }
            })
    }

    private static let pool: MetricLabel = "db_client_connection_pool_name"

    func requestFinished(_ report: PostgresRequestReport) {
        let (operation, elapsed) = ("\(report.operation)", report.queued + report.ran)
        let errorType = report.failure?.label
        let span = TraceContext.current?.startSpan(
            operation, ofKind: .client, at: .ago(elapsed),
            ["db.system.name": "postgresql", "db.operation.name": .string(operation)])
        span?.end(errorType: errorType)
        duration.with("postgresql", operation, errorType ?? "").observe(elapsed, in: span?.traceContext)
    }

    func connectionChanged(_ change: PostgresConnectionChange) {
        switch change {
        case .opened: changes.with("opened").increment()
        case .lost: changes.with("lost").increment()
        case .refused: changes.with("refused").increment()
        }
    }
}
