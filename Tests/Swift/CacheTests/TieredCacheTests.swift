import Logging
import LoopbackServer
import Redis
import Telemetry
import TestSupport
import Testing

@testable import Cache

@Suite("The tiered cache", .timeLimit(.minutes(3)))
struct TieredCacheTests {
    private struct Fault: Error, Equatable {}

    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    private let registry = MetricsRegistry()

    private func cache(_ redis: RedisClient? = nil, _ change: (inout TieredCache.Settings) -> Void = { _ in })
        -> TieredCache
    {
        var settings = TieredCache.Settings()
        change(&settings)
        return TieredCache(settings, redis: redis, registry: registry, logger: logger)
    }

    /// The caches of a test share the client, so a read follows the writes before it.
    private func withRedis(_ body: (RedisServer, RedisClient) async throws -> Void) async throws {
        let server = try await RedisServer()
        var settings = RedisClient.Settings()
        (settings.timeout, settings.connectTimeout) = (.seconds(30), .seconds(30))
        let client = try RedisClient(RedisEndpoint(url: server.url), settings: settings, logger: logger)
        let running = Task { await client.run() }
        defer { running.cancel() }
        try #require(await eventually { client.status.isConnected })
        try await body(server, client)
    }

    private func level(_ cache: TieredCache, _ key: String = "a") async -> TieredCache.Level? {
        let found = await cache.value(.task, key: key) { TieredCache.Loaded(Array(key.utf8)) }
        #expect(found?.bytes == Array(key.utf8))
        return found?.level
    }

    private func reports(_ line: String) -> Bool {
        registry.exposition(.prometheusText).split(separator: "\n").contains { $0 == line }
    }

    @Test("a value comes from the source once, then from memory, and on another node from Redis")
    func levels() async throws {
        try await withRedis { (server, client) async throws in
            let (first, second) = (cache(client), cache(client))
            #expect(
                await [level(first), level(first), level(second), level(second)] == [.source, .memory, .redis, .memory])
            #expect(reports(#"amas_cache_lookups_total{kind="task",level="memory"} 2"#))
            #expect(reports(#"amas_cache_lookups_total{kind="graph",level="redis"} 0"#))
            #expect(second.status.redisHits == 1 && second.status.memoryEntries == 1)
            #expect(try server.command("KEYS", "*") == [CacheKey(.task, "a").redisName])
            #expect(await level(cache(client) { $0.memoryBytes = 0 }) == .redis)
            first.remove(.task, key: "a")
            #expect(await level(first) == .source)
        }
    }

    @Test("a damaged, foreign or mistyped Redis value is a miss, and is replaced")
    func foreignValues() async throws {
        try await withRedis { (server, client) async throws in
            let cache = cache(client) { $0.memoryBytes = 0 }
            let name = CacheKey(.task, "a").redisName
            #expect(await [level(cache, "b"), level(cache, "b")] == [.source, .redis])
            try server.command("LPUSH", name, "x")
            #expect(await [level(cache), level(cache)] == [.source, .redis])
            try server.command("APPEND", name, "x")
            #expect(await [level(cache), level(cache)] == [.source, .redis])
            try server.command("COPY", CacheKey(.task, "b").redisName, name, "REPLACE")
            #expect(await [level(cache), level(cache)] == [.source, .redis])
            #expect(reports(#"amas_cache_redis_errors_total{reason="checksum"} 2"#))
            #expect(reports(#"amas_cache_redis_errors_total{reason="server"} 1"#))
        }
    }

    @Test("calls succeed while Redis is down, and the status says why it is")
    func outage() async throws {
        try await withRedis { (server, client) async throws in
            let cache = cache(client)
            #expect(reports("amas_cache_redis_breaker_open 0"))
            await server.kill()
            #expect(await [level(cache), level(cache)] == [.source, .memory])
            #expect(await eventually { cache.status.redisFailure == "Connection refused" })
            #expect(reports("amas_cache_redis_breaker_open 1"))
        }
    }

    @Test("an entry expires in both levels, whatever Redis still holds")
    func expiry() async throws {
        try await withRedis { (server, client) async throws in
            let cache = cache(client)
            cache.put([1], .response, key: "long", lifetime: .seconds(86_400))
            #expect(await self.cache(client).get(.response, key: "long") == [1])
            let seconds = try server.command("TTL", CacheKey(.response, "long").redisName).first.flatMap { Int($0) }
            #expect((3601...86_400).contains(seconds ?? 0))
            let key = CacheKey(.response, "old")
            let old = SealedValue([1], expiry: WallTime(microsecondsSince1970: 1)).stored(for: key)
            client.set(key.redisName, to: old, lifetime: .seconds(600)) { _ in }
            #expect(await cache.get(.response, key: "old") == nil)
        }
        let brief = cache { $0.memoryLifetime = .zero }
        #expect(await [level(brief), level(brief)] == [.source, .source])
        #expect(brief.status.memoryEntries == 0)
    }

    @Test("nil, failures, partial results and oversized values are not stored")
    func notStored() async throws {
        try await withRedis { _, client in
            let cache = cache(client) { $0.largestEntryBytes = 1 }
            #expect(await cache.value(.task, key: "a") { nil } == nil)
            await #expect(throws: Fault()) { try await cache.value(.task, key: "a") { throw Fault() } }
            #expect(await cache.value(.task, key: "a") { .init([9], isCacheable: false) }?.bytes == [9])
            #expect(await cache.value(.task, key: "a") { .init([9, 9]) }?.bytes == [9, 9])
            #expect(await [level(cache), level(cache)] == [.source, .memory])
        }
    }

    @Test("concurrent misses share one load, which survives the cancellation of its first caller")
    func sharedLoad() async throws {
        let (cache, events) = (cache(), Journal<String>())
        let calls = (0..<50).map { _ in
            Task {
                events.add("called")
                return try await cache.value(.task, key: "a") {
                    events.add("load")
                    _ = await events.has("release")
                    try Task.checkCancellation()
                    return TieredCache.Loaded([1])
                }?.bytes
            }
        }
        #expect(await eventually { events.events.count == 51 })
        for call in calls { call.cancel() }
        events.add("release")
        for call in calls { #expect(try await call.value == [1]) }
        #expect(events.events.count { $0 == "load" } == 1)
    }

    @Test("a caller never gets an uncacheable result that was read before its call", arguments: [true, false])
    func joinedPartialResult(isNil: Bool) async {
        let (cache, events) = (cache(), Journal<String>())
        async let first = cache.value(.task, key: "a") {
            events.add("load")
            _ = await events.has("release")
            return isNil ? nil : TieredCache.Loaded([1], isCacheable: false)
        }
        #expect(await events.has("load"))
        async let second = cache.value(.task, key: "a") { TieredCache.Loaded([2], isCacheable: false) }
        try? await Task.sleep(for: .milliseconds(50))
        events.add("release")
        #expect(await first?.bytes == (isNil ? nil : [1]))
        #expect(await second?.bytes == [2])
    }

    @Test("a key that is removed during its load is not stored")
    func removalDuringLoad() async throws {
        try await withRedis { _, client in
            let cache = cache(client)
            _ = await cache.value(.task, key: "a") {
                cache.remove(.task, key: "a")
                return TieredCache.Loaded([1])
            }
            #expect(await cache.get(.task, key: "a") == nil)
        }
    }

    @Test("a kind with its own budget neither evicts nor is evicted by the others")
    func budgets() async {
        let entryBytes = MemoryStore.overheadBytes + 1
        let cache = cache { $0.memoryBytes = 2 * entryBytes }
        cache.reserveMemory(bytes: entryBytes, for: .response)
        cache.put([1], .response, key: "a")
        for key in ["a", "b", "c"] { cache.put([2], .task, key: key) }
        cache.reserveMemory(bytes: entryBytes, for: .response)
        #expect(await cache.get(.response, key: "a") == [1])
        #expect(await cache.get(.task, key: "a") == nil)
        #expect(reports("amas_cache_evictions_total 1") && reports("amas_cache_memory_bytes \(3 * entryBytes)"))
    }
}
