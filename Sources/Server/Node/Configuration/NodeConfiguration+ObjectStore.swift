public import Egress
import Logging
import SecurityAgents
import Storage
import Telemetry

extension NodeConfiguration {
    /// Nil without an object store.
    public var objectStoreEndpoint: Endpoint? { self[ObjectStoreSettings.self].bucket?.url.endpoint }

    /// Reads from the object store as the node would, and returns why that failed.
    public func checkObjectStore() async -> String? {
        let settings = self[ObjectStoreSettings.self]
        guard let bucket = settings.bucket else { return nil }
        let logger = Logger(label: "doctor") { _ in SwiftLogNoOpLogHandler() }
        let client = EgressClient(
            configuration: egress, policy: egressPolicy, logger: logger, lookup: domainSources.hostLookup)
        var interactive = settings.store
        interactive.retryWindow = ObjectStoreSettings.shortestRetryWindow
        let store = ObjectStore(bucket, settings: interactive, client: client)
        try? await store.checkReading()
        await client.shutdown()
        return store.failure?.description
    }

    /// Registers the store's metrics even if there is no store.
    func makeObjectStore(client: EgressClient, registry: MetricsRegistry) -> ObjectStore? {
        let requests = registry.counters(
            "amas_object_store_requests_total", help: "Requests to the object store, including probes: ok or error.",
            labels: [.known("method", ["GET", "PUT", "DELETE"]), .known("result", ["ok", "error"])])
        let settings = self[ObjectStoreSettings.self]
        let store = settings.bucket.map { bucket in
            ObjectStore(bucket, settings: settings.store, client: client) { method, hasSucceeded in
                requests.with(method.rawValue, hasSucceeded ? "ok" : "error").increment()
            }
        }
        registry.gauge(
            "amas_object_store_failing", help: "1 from a failed request to the object store until a probe succeeds.",
            sampledBy: { store?.failure == nil ? 0 : 1 })
        return store
    }
}
