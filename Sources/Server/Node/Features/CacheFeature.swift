import APISupport
import Cache
import Redis

/// The node's cache, with the connection to Redis if one is configured.
struct CacheFeature: NodeFeature {
    let services: [BackgroundService]
    private let cache: TieredCache

    init(_ settings: CacheSettings, on node: NodeParts, api: BaseAPI) {
        cache = node.cache
        services = node.redis.map { [BackgroundService(from: .beforeListening, until: .closeStores, $0.run)] } ?? []
    }

    var health: [ComponentHealth] { [component] }

    private var component: ComponentHealth {
        let status = cache.status
        let (hits, reads) = (status.memoryHits + status.redisHits, status.memoryHits + status.redisHits + status.misses)
        let rate = reads == 0 ? "" : "; \(hits * 100 / reads) % of \(reads) lookups were hits"
        let isDegraded = status.isRedisConfigured && !status.isRedisConnected
        let levels =
            isDegraded
            ? "Redis is unavailable: \(status.redisFailure ?? "not connected")"
            : status.isRedisConfigured ? "memory and Redis" : "memory only"
        return ComponentHealth(
            name: "cache", status: isDegraded ? .degraded : .ok, detail: levels + rate,
            figures: [
                ("memory_bytes", Double(status.memoryBytes)), ("memory_hits", Double(status.memoryHits)),
                ("redis_hits", Double(status.redisHits)), ("misses", Double(status.misses)),
            ])
    }
}
