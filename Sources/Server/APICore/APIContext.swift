package import Access
package import Logging
import NIOCore
package import NIOPosix
package import Orchestration
package import Telemetry

/// What the server and all route groups share. A dependency of only some groups is an argument of those groups.
package final class APIContext: Sendable {
    package let configuration: APIConfiguration
    package let cluster: any ClusterService
    package let access: any AccessPolicy
    /// Records the audit events that no command carries.
    package let trail: AuditTrail
    /// Nil: the roles alone decide.
    package let policy: PolicyGate?
    package let objects: ObjectAuthorizer
    package let registry: MetricsRegistry
    package let metrics: APIMetrics
    /// Nil: no spans are recorded.
    package let tracer: NodeTracer?
    package let origins: CrossOrigin
    package let rates: RateLimiter
    package let condition = ServerCondition()
    /// The bytes of the large values that requests hold.
    let valueMemory: FairSemaphore
    /// Lets one request with several large values at a time exceed `valueMemory`.
    let valueOverdraft: FairSemaphore
    /// The requests that wait under `Prefer: wait`.
    package let waits = Waits()
    /// The threads that serve connections. `APIServer.stop` shuts them down.
    package let eventLoops: MultiThreadedEventLoopGroup
    package let clock: @Sendable () -> WallTime
    package let logger: Logger

    package init(
        _ configuration: APIConfiguration, cluster: any ClusterService, access: any AccessPolicy, trail: AuditTrail,
        policy: PolicyAgent?, registry: MetricsRegistry, tracer: NodeTracer?,
        clock: @escaping @Sendable () -> WallTime = { WallTime.system() }, logger: Logger
    ) {
        let metrics = APIMetrics(registry: registry)
        self.configuration = configuration
        self.cluster = cluster
        self.access = access
        self.trail = trail
        let gate = policy.map { PolicyGate(agent: $0, decisions: metrics.policyDecisions) }
        self.policy = gate
        objects = ObjectAuthorizer(policy: policy) { gate?.count($0) }
        self.registry = registry
        self.metrics = metrics
        self.tracer = tracer
        self.clock = clock
        self.logger = logger
        valueMemory = FairSemaphore(
            capacity: configuration.limits.valueBytesInFlight, reserve: configuration.limits.valueBytesInFlight / 4,
            waitingLimit: max(1, configuration.limits.requestsInFlight / 4))
        valueOverdraft = FairSemaphore(capacity: 1, waitingLimit: max(1, configuration.limits.requestsInFlight))
        origins = CrossOrigin(allowed: configuration.allowedOrigins)
        eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: configuration.eventLoops)
        rates = RateLimiter(
            configuration.rates, capacity: configuration.limits.countedRequests, cluster: cluster,
            loop: eventLoops.next())
    }
}
