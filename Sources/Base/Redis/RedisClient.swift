public import Logging
import NIOCore
import NIOSSL
import Synchronization

/// A client for one Redis server, over one pipelined connection that ``run()`` maintains.
///
/// The circuit breaker is closed while that connection is healthy. A lost connection or several timeouts in a row open
/// it. Commands then fail at once, and only `run()` probes the server, so no caller waits for a connection attempt.
public final class RedisClient: Sendable {
    public struct Settings: Sendable, Hashable {
        /// How long a command waits for its reply.
        public var timeout: Duration = .milliseconds(100)
        /// The limit for connecting, and for each step of the handshake.
        public var connectTimeout: Duration = .seconds(2)
        /// A PEM file of the CAs to trust instead of the system's.
        public var caFile: String?
        public var timeoutsToOpenBreaker: Int = 3
        /// The delay before reconnecting doubles from the lower bound to the upper one.
        public var backoff: ClosedRange<Duration> = .milliseconds(100)...Duration.seconds(2)
        /// A PING at this interval detects a dead server while the client is idle.
        public var heartbeatInterval: Duration = .seconds(1)
        public var maximumReplyBytes: Int = 4 << 20
        public var maximumQueuedCommands: Int = 2048
        public var maximumQueuedBytes: Int = 16 << 20

        public init() {}
    }

    public struct Status: Sendable, Hashable {
        /// Why the circuit breaker is open; nil while the client is connected.
        public var failure: RedisError?
        /// How often an established connection was lost.
        public var breakerOpenings: Int

        public var isConnected: Bool { failure == nil }
    }

    /// Returns the IP addresses to try for a host, in order, or throws to forbid the connection.
    public typealias Resolver = @Sendable (_ host: String, _ port: Int) async throws(RedisError) -> [String]

    private struct State {
        var connection: Result<Connection, RedisError> = .failure(.connection("not connected yet"))
        var breakerOpenings = 0
    }

    /// A connection that lasted this long resets the backoff.
    private static let stableTime = Duration.seconds(10)
    private static let errorTextLength = 200
    /// Their hash slots lie in different thirds of a Redis Cluster. A server that serves all slots is usable.
    private static let probeKeys = ["amas:probe:{a}", "amas:probe:{b}", "amas:probe:{c}"]

    public let endpoint: RedisEndpoint
    private let settings: Settings
    private let tls: NIOSSLContext?
    private let resolve: Resolver?
    private let logger: Logger
    private let state = Mutex(State())

    /// Reads the CA file, and does not connect.
    /// - Parameter resolve: called before each connection attempt. Nil uses the system's resolver.
    public init(
        _ endpoint: RedisEndpoint, settings: Settings = Settings(), resolve: Resolver? = nil, logger: Logger
    ) throws(RedisError) {
        self.endpoint = endpoint
        self.settings = settings
        self.resolve = resolve
        self.logger = logger
        guard endpoint.usesTLS || settings.caFile == nil else {
            throw .invalidConfiguration("a CA file is set for Redis, but the URL does not start with rediss://")
        }
        tls = endpoint.usesTLS ? try Self.tlsContext(caFile: settings.caFile) : nil
    }

    public var status: Status {
        state.withLock { state in
            var status = Status(failure: nil, breakerOpenings: state.breakerOpenings)
            if case .failure(let error) = state.connection { status.failure = error }
            return status
        }
    }

    // MARK: Commands

    public func get(_ key: String) async throws(RedisError) -> [UInt8]? {
        let reply = try await withCheckedContinuation { continuation in
            send([Array("GET".utf8), Array(key.utf8)]) { continuation.resume(returning: $0) }
        }.get()
        switch reply {
        case .bulk(let bytes): return bytes
        case .null: return nil
        case .status, .integer, .error: throw .invalidReply("GET did not return a string")
        }
    }

    /// Queues a SET and returns. `completion` gets nil on success, and must not block.
    public func set(
        _ key: String, to value: [UInt8], lifetime: Duration, completion: @escaping @Sendable (RedisError?) -> Void
    ) {
        let milliseconds = max(1, Int(lifetime / .milliseconds(1)))
        write([Array("SET".utf8), Array(key.utf8), value, Array("PX".utf8), Array("\(milliseconds)".utf8)], completion)
    }

    /// Queues a DEL and returns. `completion` gets nil on success, and must not block.
    public func delete(_ key: String, completion: @escaping @Sendable (RedisError?) -> Void) {
        write([Array("DEL".utf8), Array(key.utf8)], completion)
    }

    private func write(_ arguments: [[UInt8]], _ completion: @escaping @Sendable (RedisError?) -> Void) {
        send(arguments) { result in
            if case .failure(let error) = result { completion(error) } else { completion(nil) }
        }
    }

    private func send(_ arguments: [[UInt8]], completion: @escaping CommandPipeline.Completion) {
        guard case .success(let connection) = state.withLock({ $0.connection }) else {
            return completion(.failure(.unavailable))
        }
        connection.send(arguments, timeout: settings.timeout) { result in
            if case .success(.error(let text)) = result { return completion(.failure(self.serverError(text))) }
            completion(result)
        }
    }

    private func serverError(_ text: String) -> RedisError {
        .server(String(endpoint.redacting(text).prefix(Self.errorTextLength)))
    }

    // MARK: Connection

    /// Connects and reconnects until the task is cancelled.
    public func run() async {
        var delay = settings.backoff.lowerBound
        var logged: RedisError?
        while !Task.isCancelled {
            var connectedAt: ContinuousClock.Instant?
            let failure = await serve {
                connectedAt = .now
                logged = nil
                logger.info("connected to Redis", metadata: ["endpoint": "\(endpoint)"])
            }
            state.withLock { state in
                state.connection = .failure(failure)
                if connectedAt != nil, !Task.isCancelled { state.breakerOpenings += 1 }
            }
            if failure != logged, !Task.isCancelled {
                logged = failure
                logger.warning("Redis is unavailable", metadata: ["endpoint": "\(endpoint)", "reason": "\(failure)"])
            }
            if let connectedAt, .now - connectedAt > Self.stableTime { delay = settings.backoff.lowerBound }
            try? await Task.sleep(for: delay * Double.random(in: 0.75...1))
            delay = min(delay * 2, settings.backoff.upperBound)
        }
    }

    /// Runs one connection, and returns why it failed.
    private func serve(onConnect: () -> Void) async -> RedisError {
        let connection: Connection
        do { connection = try await connect() } catch { return error }
        return await withTaskCancellationHandler {
            do throws(RedisError) {
                try await handshake(connection)
                state.withLock { $0.connection = .success(connection) }
                onConnect()
            } catch {
                connection.close(because: error)
            }
            return await connection.monitor(every: settings.heartbeatInterval, timeout: settings.timeout)
        } onCancel: {
            connection.close(because: .connection("the client has stopped"))
        }
    }

    private func connect() async throws(RedisError) -> Connection {
        var failure = RedisError.connection("cannot resolve the host name")
        let addresses = try await resolve?(endpoint.host, endpoint.port) ?? [endpoint.host]
        for address in addresses where !Task.isCancelled {
            do {
                return try await Connection.open(address, of: endpoint, tls: tls, settings: settings)
            } catch {
                failure = error
            }
        }
        throw failure
    }

    private func handshake(_ connection: Connection) async throws(RedisError) {
        let timeout = settings.connectTimeout
        if endpoint.usesTLS, endpoint.hasHostName {
            try await connection.verify(hostName: endpoint.host, timeout: timeout)
        }
        if endpoint.user != nil || endpoint.password != nil {
            let command = ["AUTH", endpoint.user, endpoint.password ?? ""].compactMap { $0 }
            if case .error(let text) = try await connection.send(command, timeout: timeout) {
                // Only the code: the rest of the message may quote a part of the password.
                throw .authentication(String(endpoint.redacting(text).prefix { $0.isUppercase }.prefix(16)))
            }
        }
        let select = endpoint.database == 0 ? [] : [(["SELECT", "\(endpoint.database)"], "OK")]
        for (command, expected) in select + [(["PING"], "PONG")] {
            let reply = try await connection.send(command, timeout: timeout)
            if case .error(let text) = reply {
                throw text.hasPrefix("NOAUTH") ? .authentication("NOAUTH") : serverError(text)
            }
            guard reply == .status(expected) else { throw .invalidReply("\(command[0]) did not return \(expected)") }
        }
        // A Sentinel and a node of a Redis Cluster also reply to PING.
        for key in Self.probeKeys {
            guard case .error(let text) = try await connection.send(["GET", key], timeout: timeout) else { continue }
            if text.hasPrefix("ERR unknown command") { throw RedisError.sentinel }
            if let failure = RedisError(unusableServer: text) { throw failure }
        }
    }

    private static func tlsContext(caFile: String?) throws(RedisError) -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        // A server that has stopped responding never confirms the shutdown.
        configuration.shutdownTimeout = .milliseconds(50)
        if let caFile {
            guard let roots = try? NIOSSLCertificate.fromPEMFile(caFile), !roots.isEmpty else {
                throw .invalidConfiguration("cannot read PEM certificates from the Redis CA file \(caFile)")
            }
            configuration.trustRoots = .certificates(roots)
        }
        guard let context = try? NIOSSLContext(configuration: configuration) else {
            throw .invalidConfiguration("cannot load the trusted CA certificates for Redis")
        }
        return context
    }
}
