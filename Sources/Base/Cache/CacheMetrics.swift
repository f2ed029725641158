import Redis
import Telemetry

/// The cache's counters and histograms. Every series exists from the start.
struct CacheMetrics: Sendable {
    enum RedisFault: String, CaseIterable {
        case breakerOpen = "breaker_open"
        case timeout, overloaded, connection, server, checksum

        init(_ error: RedisError) {
            switch error {
            case .unavailable: self = .breakerOpen
            case .timeout: self = .timeout
            case .overloaded: self = .overloaded
            case .server: self = .server
            case .connection, .authentication, .invalidReply, .invalidConfiguration: self = .connection
            }
        }
    }

    let lookups: CounterFamily
    let durations: HistogramFamily
    let evictions: Counter
    let redisErrors: CounterFamily

    init(_ registry: MetricsRegistry, redis: RedisClient?) {
        let level = MetricLabel.known("level", TieredCache.Level.allCases.map(\.rawValue))
        lookups = registry.counters(
            "amas_cache_lookups_total",
            help: "Cache lookups, by the level that served them. The level source is a miss.",
            labels: [.known("kind", TieredCache.Kind.allCases.map(\.rawValue)), level])
        durations = registry.histograms(
            "amas_cache_lookup_duration_seconds", help: "Duration of a cache lookup, by the level that served it.",
            unit: .seconds, labels: [level],
            buckets: [
                0.00001, 0.000025, 0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
                1,
            ])
        evictions = registry.counter(
            "amas_cache_evictions_total", help: "Entries evicted from memory to stay within the byte budget.")
        redisErrors = registry.counters(
            "amas_cache_redis_errors_total", help: "Redis commands that failed, were skipped or returned a bad value.",
            labels: [.known("reason", RedisFault.allCases.map(\.rawValue))])
        registry.gauge(
            "amas_cache_redis_breaker_open", help: "1 while Redis is configured and unreachable, otherwise 0."
        ) { [weak redis] in redis?.status.isConnected == false ? 1 : 0 }
        registry.counter(
            "amas_cache_redis_breaker_openings_total", help: "Established connections to Redis that were lost."
        ) { [weak redis] in Double(redis?.status.breakerOpenings ?? 0) }
    }

    func record(_ kind: TieredCache.Kind, _ level: TieredCache.Level, since start: ContinuousClock.Instant?) {
        lookups.with(kind.rawValue, level.rawValue).increment()
        if let start { durations.with(level.rawValue).observe(.now - start) }
    }

    func total(_ level: TieredCache.Level) -> Int {
        TieredCache.Kind.allCases.reduce(0) { $0 + Int(lookups.with($1.rawValue, level.rawValue).total) }
    }
}
