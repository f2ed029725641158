import API
import Cache
import Logging
import Redis
import Telemetry

/// The node's cache, with the connection to Redis if one is configured.
struct NodeCache: Sendable {
    let cache: TieredCache
    let connection: BackgroundService?

    init(_ settings: CacheSettings, registry: MetricsRegistry, logger: Logger) throws(CommandFailure) {
        let redis = try CommandFailure.reporting {
            try settings.endpoint.map { try RedisClient($0, settings: settings.redis, logger: logger) }
        }
        cache = TieredCache(settings.cache, redis: redis, registry: registry, logger: logger)
        connection = redis.map { BackgroundService($0.run) }
    }

    var health: ComponentHealth {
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
