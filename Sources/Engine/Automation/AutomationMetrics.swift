import ClusterState
import Integrations
import Telemetry

/// How much work waits.
struct Backlog {
    private(set) var deliveries = 0
    private(set) var events = 0
    /// When the oldest pending delivery was created.
    private(set) var oldestDelivery: Wall?
    private(set) var openBreakers = 0
    let uncertain: Int

    init(_ state: ClusterState) {
        uncertain = state.documents(tenant, in: Delivery.inbox).count { _ in true }
        for queue in state.queues(tenant) {
            if queue.hasPrefix(Lane.prefix) {
                let documents = Array(state.documents(tenant, in: queue))
                deliveries += documents.count
                let created = documents.min { $0.id < $1.id }?.decoded(Delivery.self)?.createdWall
                oldestDelivery = [oldestDelivery, created].compactMap(\.self).min()
                if Lane(queue, in: state).isBroken { openBreakers += 1 }
            } else if queue.hasPrefix(DocumentName.events(from: "")) {
                events += state.documents(tenant, in: queue).count { _ in true }
            }
        }
    }
}

struct AutomationMetrics: Sendable {
    let deliveries: CounterFamily
    let requests: CounterFamily
    let webhooks: CounterFamily
    let rules: CounterFamily
    let schedules: CounterFamily

    init(_ registry: MetricsRegistry, log: any AutomationLog, clock: @escaping @Sendable () -> WallTime) {
        let platforms = IntegrationPlatform.allCases.map(\.rawValue)
        let destinations = MetricLabel.known("platform", platforms + [Delivery.callback])
        deliveries = registry.counters(
            "amas_deliveries_total", help: "Deliveries that this node has ended.",
            labels: [destinations, .known("status", ["delivered", "failed", "uncertain"])])
        requests = registry.counters(
            "amas_integration_requests_total", help: "Requests that this node has sent to platforms and callback URLs.",
            labels: [destinations, .known("outcome", ["accepted", "refused", "limited", "indeterminate", "not_sent"])])
        webhooks = registry.counters(
            "amas_webhooks_total", help: "Inbound webhooks by outcome.",
            labels: [.known("platform", platforms), .known("outcome", WebhookOutcome.allCases.map(\.rawValue))])
        rules = registry.counters(
            "amas_rule_firings_total", help: "Matches of a rule with an event, by outcome.",
            labels: [.known("outcome", Firing.Outcome.allCases.map(\.rawValue))])
        schedules = registry.counters(
            "amas_schedule_runs_total", help: "Instants of schedules, by outcome.",
            labels: [.known("outcome", ["fired", "skipped", "missed", "failed"])])
        func gauge(
            _ name: String, _ help: String, unit: MetricUnit = .none,
            _ read: @escaping @Sendable (ClusterState) -> Double
        ) {
            registry.gauge(name, help: help, unit: unit, sampledBy: { read(log.state) })
        }
        gauge("amas_deliveries_pending", "Deliveries that wait or are being sent.") { Double(Backlog($0).deliveries) }
        gauge("amas_deliveries_uncertain", "Deliveries that wait for a user's decision.") {
            Double(Backlog($0).uncertain)
        }
        gauge("amas_delivery_oldest_age_seconds", "Age of the oldest pending delivery.", unit: .seconds) { state in
            Backlog(state).oldestDelivery.map { Wall(clamping: clock().microsecondsSince1970).since($0) / .seconds(1) }
                ?? 0
        }
        gauge("amas_integration_breakers_open", "Destinations with pending deliveries and an open circuit breaker.") {
            Double(Backlog($0).openBreakers)
        }
        gauge("amas_automation_events_pending", "Events that rules have not processed yet.") {
            Double(Backlog($0).events)
        }
        gauge("amas_automation_paused", "1 while deliveries, rules and schedules are paused.") { $0.isPaused ? 1 : 0 }
        gauge(
            "amas_automation_budget_used_ratio", "Share of the memory budget for deliveries, events and receipts.",
            unit: .ratio
        ) {
            Double($0.documentBytes.used) / Double($0.documentBytes.limit)
        }
    }
}
