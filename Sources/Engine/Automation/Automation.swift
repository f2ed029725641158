import Access
import ClusterState
public import Egress
package import JSON
public import Logging
public import Secrets
public import Telemetry

/// Integrations, deliveries, rules and schedules. Any node changes and reads them; the leader runs them (`Dispatcher`).
public struct Automation: Sendable {
    let log: any AutomationLog
    let vault: SecretVault
    let client: EgressClient
    let owners: Owners
    /// The address at which users reach the cluster, without a trailing slash; may be empty.
    let publicURL: String
    /// Whether integrations send their requests through the egress proxy. Callbacks never do.
    let usesProxy: Bool
    let metrics: AutomationMetrics
    let logger: Logger
    let tokens = TokenCache()
    let throttle = RuleThrottle()
    private let clock: @Sendable () -> WallTime

    public init(
        log: any AutomationLog, vault: SecretVault, client: EgressClient, owners: Owners, publicURL: String,
        usesProxy: Bool = false, registry: MetricsRegistry, logger: Logger,
        clock: @escaping @Sendable () -> WallTime = { .system() }
    ) {
        (self.log, self.vault, self.client, self.owners) = (log, vault, client, owners)
        (self.publicURL, self.logger, self.clock) = (publicURL, logger, clock)
        self.usesProxy = usesProxy
        metrics = AutomationMetrics(registry, log: log, clock: clock)
    }

    var now: Wall { Wall(clamping: clock().microsecondsSince1970) }

    func url(ofTask id: String) -> String { publicURL.isEmpty ? "" : "\(publicURL)/ui/tasks/\(id)" }

    /// Removes credentials of any known format from text that is shown or sent.
    static func redacted(_ text: String) -> String { Redactor.ofSecrets.redact(text) }
}

extension Automation {
    package func status() async throws(AutomationError) -> JSONValue {
        let state = try await log.current()
        let (pause, backlog) = (state.document(.status, DocumentName.pause), Backlog(state))
        return [
            "paused": .bool(pause != nil),
            "pause_reason": JSONValue(pause.map { $0.record.tags == [DocumentName.restored] ? "restore" : "operator" }),
            "pending_deliveries": JSONValue(backlog.deliveries), "uncertain_deliveries": JSONValue(backlog.uncertain),
            "pending_events": JSONValue(backlog.events),
        ]
    }

    package func setPaused(_ isPaused: Bool, by caller: Caller) async throws(AutomationError) -> JSONValue {
        guard caller.principal.scope == nil || caller.principal.may(.changeCluster) else {
            throw .forbidden(
                "a pause affects all teams, so it needs the permission \(Permission.changeCluster.rawValue)")
        }
        var transaction = Transaction()
        if !isPaused {
            transaction.remove(.status, DocumentName.pause)
        } else {
            transaction.put(DocumentRecord(), in: .status, DocumentName.pause, if: .absent)
        }
        try log.state.requireDocuments()
        _ = try await log.commit(transaction, act: caller.act(on: "automation"))
        return try await status()
    }
}
