import Logging
import Redis
import Synchronization
import Telemetry

/// The cache's Redis level. Every failure is counted and becomes a miss or a dropped write.
final class RedisLevel: Sendable {
    let client: RedisClient
    private let largestBytes: Int
    private let errors: CounterFamily
    private let logger: Logger
    private let lastWarning = Mutex<ContinuousClock.Instant?>(nil)

    private static let warningInterval = Duration.seconds(60)

    init(_ client: RedisClient, largestBytes: Int, errors: CounterFamily, logger: Logger) {
        self.client = client
        self.largestBytes = largestBytes
        self.errors = errors
        self.logger = logger
    }

    /// The value and its remaining lifetime.
    func get(_ key: CacheKey) async -> (bytes: [UInt8], lifetime: Duration)? {
        do {
            guard let stored = try await client.get(key.redisName) else { return nil }
            guard let value = SealedValue(stored: stored, for: key, largestBytes: largestBytes) else {
                errors.with(CacheMetrics.RedisFault.checksum.rawValue).increment()
                return nil
            }
            let lifetime =
                Duration.microseconds(value.expiry.microsecondsSince1970)
                - .microseconds(WallTime.system().microsecondsSince1970)
            return lifetime > .zero ? (value.bytes, lifetime) : nil
        } catch {
            record(error)
            return nil
        }
    }

    func put(_ bytes: [UInt8], for key: CacheKey, lifetime: Duration) {
        guard client.status.isConnected else { return record(.unavailable) }
        let expiry = WallTime.system().microsecondsSince1970 + Int64(lifetime / .microseconds(1))
        let value = SealedValue(bytes, expiry: WallTime(microsecondsSince1970: expiry))
        client.set(key.redisName, to: value.stored(for: key), lifetime: lifetime) { self.record($0) }
    }

    func remove(_ key: CacheKey) { client.delete(key.redisName) { self.record($0) } }

    private func record(_ error: RedisError?) {
        guard let error else { return }
        errors.with(CacheMetrics.RedisFault(error).rawValue).increment()
        // The client logs what closes its connection. An error reply, such as OOM or NOPERM, does not.
        guard case .server = error else { return }
        let isDue = lastWarning.withLock { last in
            if let last, .now - last < Self.warningInterval { return false }
            last = .now
            return true
        }
        if isDue { logger.warning("Redis rejected a cache command", metadata: ["reason": "\(error)"]) }
    }
}
