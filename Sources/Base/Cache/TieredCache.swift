public import Logging
public import Redis
import Synchronization
public import Telemetry

/// A cache of byte strings: this node's memory, then Redis, then the caller's source.
///
/// A key must determine its value, so callers put the cluster ID, the generation and a version into it. Correctness
/// then never depends on invalidation, or on what Redis remembers. A Redis failure is a miss.
public final class TieredCache: Sendable {
    public enum Kind: String, CaseIterable, Sendable { case task, analytics, graph, response }
    public enum Level: String, CaseIterable, Sendable { case memory, redis, source }

    public struct Settings: Sendable, Hashable {
        /// The budget of the memory level. 0 switches that level off.
        public var memoryBytes: Int = 64 << 20
        public var memoryLifetime: Duration = .seconds(300)
        public var redisLifetime: Duration = .seconds(3600)
        /// Larger values are not cached. Must stay below the Redis client's reply limit.
        public var largestEntryBytes: Int = 2 << 20

        public init() {}
    }

    /// What a source returned.
    public struct Loaded: Sendable {
        let bytes: [UInt8]
        let isCacheable: Bool

        /// - Parameter isCacheable: false if the key does not determine these bytes, as with a partial result.
        public init(_ bytes: [UInt8], isCacheable: Bool = true) {
            self.bytes = bytes
            self.isCacheable = isCacheable
        }
    }

    public struct Status: Sendable, Hashable {
        public var isRedisConfigured: Bool
        public var isRedisConnected: Bool
        /// Why a configured Redis is not connected, in plain text.
        public var redisFailure: String?
        public var memoryBytes: Int
        public var memoryCapacityBytes: Int
        public var memoryEntries: Int
        public var memoryHits: Int
        public var redisHits: Int
        public var misses: Int
    }

    private typealias Found = (loaded: Loaded, level: Level)
    private typealias Lookup<Failure: Error> = Task<Result<Found?, Failure>, Never>

    /// A lookup below the memory level, which concurrent callers share.
    private struct Flight {
        let id: UInt64
        let lookup: any Sendable
    }

    private struct State {
        /// The first store serves every kind that has none of its own.
        var stores: [MemoryStore]
        var ownStores: [Kind: Int] = [:]
        var flights: [CacheKey: Flight] = [:]
        var lastFlightID: UInt64 = 0

        func store(of kind: Kind) -> Int { ownStores[kind] ?? 0 }
    }

    private enum Step<Failure: Error> {
        case hit([UInt8])
        case wait(Lookup<Failure>, hasJoined: Bool)
    }

    private let settings: Settings
    private let redis: RedisLevel?
    private let metrics: CacheMetrics
    private let state: Mutex<State>

    /// The caller runs the Redis client.
    public init(_ settings: Settings, redis: RedisClient?, registry: MetricsRegistry, logger: Logger) {
        let metrics = CacheMetrics(registry, redis: redis)
        self.settings = settings
        self.metrics = metrics
        self.redis = redis.map {
            RedisLevel($0, largestBytes: settings.largestEntryBytes, errors: metrics.redisErrors, logger: logger)
        }
        state = Mutex(State(stores: [MemoryStore(capacityBytes: settings.memoryBytes)]))
        registry.gauge("amas_cache_memory_bytes", help: "Size of the cache's entries in memory.", unit: .bytes) {
            [weak self] in self.map { Double($0.status.memoryBytes) }
        }
        registry.gauge("amas_cache_memory_entries", help: "Number of the cache's entries in memory.") {
            [weak self] in self.map { Double($0.status.memoryEntries) }
        }
    }

    /// Looks in memory, then in Redis, then calls `load`. Nil results and failures are not stored.
    ///
    /// Concurrent misses of one key share one load. It runs in a task of its own, which no caller's cancellation
    /// reaches, so `load` needs its own timeout.
    public func value<Failure: Error>(
        _ kind: Kind, key: String, load: @escaping @Sendable () async throws(Failure) -> Loaded?
    ) async throws(Failure) -> (bytes: [UInt8], level: Level)? {
        let (key, start) = (CacheKey(kind, key), ContinuousClock.now)
        var level = Level.source
        defer { metrics.record(kind, level, since: start) }
        var isSecondRound = false
        while true {
            switch nextStep(key, load) {
            case .hit(let bytes):
                level = .memory
                return (bytes, level)
            case .wait(let lookup, let hasJoined):
                let found = try await lookup.value.get()
                // The key does not determine such a result, and the load began before this call, so the result may be
                // older than a write that the caller has seen. The next load begins after this call.
                if found?.loaded.isCacheable != true, hasJoined, !isSecondRound {
                    isSecondRound = true
                    continue
                }
                level = found?.level ?? .source
                return found.map { ($0.loaded.bytes, $0.level) }
            }
        }
    }

    /// Looks in memory, then in Redis.
    public func get(_ kind: Kind, key: String) async -> [UInt8]? {
        let (key, start) = (CacheKey(kind, key), ContinuousClock.now)
        if let bytes = state.withLock({ $0.stores[$0.store(of: kind)].value(for: key, at: start) }) {
            metrics.record(kind, .memory, since: start)
            return bytes
        }
        guard let (bytes, lifetime) = await redis?.get(key) else {
            metrics.record(kind, .source, since: nil)
            return nil
        }
        state.withLock { insert(bytes, for: key, lifetime: min(lifetime, settings.memoryLifetime), into: &$0) }
        metrics.record(kind, .redis, since: start)
        return bytes
    }

    /// Stores a value in both levels, without waiting for Redis.
    /// - Parameter lifetime: for both levels. Nil uses each level's default.
    public func put(_ bytes: [UInt8], _ kind: Kind, key: String, lifetime: Duration? = nil) {
        guard bytes.count <= settings.largestEntryBytes else { return remove(kind, key: key) }
        let key = CacheKey(kind, key)
        state.withLock { insert(bytes, for: key, lifetime: lifetime ?? settings.memoryLifetime, into: &$0) }
        redis?.put(bytes, for: key, lifetime: lifetime ?? settings.redisLifetime)
    }

    /// Removes a value from this node's memory and, if it is reachable, from Redis. A running load is not stored.
    public func remove(_ kind: Kind, key: String) {
        let key = CacheKey(kind, key)
        state.withLock { state in
            state.stores[state.store(of: kind)].remove(key)
            state.flights[key] = nil
        }
        redis?.remove(key)
    }

    /// Gives a kind its own memory budget, in addition to ``Settings/memoryBytes``. A change empties that memory.
    public func reserveMemory(bytes: Int, for kind: Kind) {
        state.withLock { state in
            if state.ownStores[kind] == nil {
                state.ownStores[kind] = state.stores.count
                state.stores.append(MemoryStore(capacityBytes: bytes))
            } else if state.stores[state.store(of: kind)].capacityBytes != bytes {
                state.stores[state.store(of: kind)] = MemoryStore(capacityBytes: bytes)
            }
        }
    }

    public var status: Status {
        let client = redis?.client.status
        var status = Status(
            isRedisConfigured: client != nil, isRedisConnected: client?.isConnected ?? false,
            redisFailure: client?.failure?.description, memoryBytes: 0, memoryCapacityBytes: 0, memoryEntries: 0,
            memoryHits: metrics.total(.memory), redisHits: metrics.total(.redis), misses: metrics.total(.source))
        state.withLock { state in
            for index in state.stores.indices {
                // Health checks and scrapes release the memory of an idle cache.
                state.stores[index].removeExpired(at: .now)
                status.memoryBytes += state.stores[index].usedBytes
                status.memoryCapacityBytes += state.stores[index].capacityBytes
                status.memoryEntries += state.stores[index].count
            }
        }
        return status
    }

    private func nextStep<Failure: Error>(
        _ key: CacheKey, _ load: @escaping @Sendable () async throws(Failure) -> Loaded?
    ) -> Step<Failure> {
        state.withLock { state in
            if let bytes = state.stores[state.store(of: key.kind)].value(for: key, at: .now) { return .hit(bytes) }
            if let lookup = state.flights[key]?.lookup as? Lookup<Failure> { return .wait(lookup, hasJoined: true) }
            state.lastFlightID += 1
            let id = state.lastFlightID
            let lookup = Lookup<Failure> { await self.fetch(key, flight: id, load) }
            state.flights[key] = Flight(id: id, lookup: lookup)
            return .wait(lookup, hasJoined: false)
        }
    }

    private func fetch<Failure: Error>(
        _ key: CacheKey, flight: UInt64, _ load: @Sendable () async throws(Failure) -> Loaded?
    ) async -> Result<Found?, Failure> {
        if let (bytes, lifetime) = await redis?.get(key) {
            finish(flight, key, storing: bytes, lifetime: min(lifetime, settings.memoryLifetime))
            return .success((Loaded(bytes), .redis))
        }
        do {
            let loaded = try await load()
            let bytes = loaded.flatMap {
                $0.isCacheable && $0.bytes.count <= settings.largestEntryBytes ? $0.bytes : nil
            }
            if finish(flight, key, storing: bytes, lifetime: settings.memoryLifetime), let bytes {
                redis?.put(bytes, for: key, lifetime: settings.redisLifetime)
            }
            return .success(loaded.map { ($0, .source) })
        } catch {
            finish(flight, key, storing: nil, lifetime: .zero)
            return .failure(error)
        }
    }

    /// Returns false, and stores nothing, if the key was removed during the flight.
    @discardableResult
    private func finish(_ flight: UInt64, _ key: CacheKey, storing bytes: [UInt8]?, lifetime: Duration) -> Bool {
        state.withLock { state in
            guard state.flights[key]?.id == flight else { return false }
            state.flights[key] = nil
            if let bytes { insert(bytes, for: key, lifetime: lifetime, into: &state) }
            return true
        }
    }

    private func insert(_ bytes: [UInt8], for key: CacheKey, lifetime: Duration, into state: inout State) {
        let now = ContinuousClock.now
        state.stores[state.store(of: key.kind)].removeExpired(at: now)
        metrics.evictions.increment(
            by: state.stores[state.store(of: key.kind)].insert(bytes, for: key, until: now + lifetime))
    }
}
