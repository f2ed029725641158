import NIOCore
import NIOSSL
import Synchronization

/// A client for one Bolt server (protocol 4.4 and 5.x), with a small connection pool. It has no routing and no retries.
public final class BoltClient: Sendable {
    /// Returns the host's IP addresses within the given time, without blocking. It may refuse the host.
    public typealias Resolver = @Sendable (Duration) async throws(BoltError) -> [String]

    private struct Pool {
        var idle: [BoltConnection] = []
        var leased = 0
    }

    private let configuration: BoltConfiguration
    private let resolve: Resolver
    private let tls: NIOSSLContext?
    private let pool = Mutex(Pool())

    /// Reads the CA file. The first request opens a connection.
    public init(_ configuration: BoltConfiguration, resolve: @escaping Resolver) throws(BoltError) {
        (self.configuration, self.resolve) = (configuration, resolve)
        var settings = TLSConfiguration.makeClientConfiguration()
        (settings.minimumTLSVersion, settings.shutdownTimeout) = (.tlsv12, .milliseconds(200))
        do {
            if let file = configuration.authoritiesFile {
                settings.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(file))
            }
            tls = configuration.usesTLS ? try NIOSSLContext(configuration: settings) : nil
        } catch {
            throw .configuration("cannot load PEM certificates from \(configuration.authoritiesFile ?? "the system")")
        }
    }

    deinit { closeIdleConnections() }

    public func closeIdleConnections() {
        pool.withLock { pool in
            for connection in pool.idle { connection.close() }
            pool.idle = []
        }
    }

    /// Runs a statement in an auto-commit transaction.
    /// - Parameter timeout: includes connecting. The server is given the same limit.
    @discardableResult
    public func run(_ statement: BoltStatement, timeout: Duration) async throws(BoltError) -> [BoltRecord] {
        let deadline = NIODeadline.now() + TimeAmount(timeout)
        let connection = try await lease(until: deadline)
        do {
            let results = try await connection.exchange([.run(statement, options(timeout)), .pullAll], until: deadline)
            release(connection, isReusable: true)
            return results[1]
        } catch {
            release(connection, isReusable: false)
            throw error
        }
    }

    /// Runs `body` in an explicit transaction, which commits if it returns and rolls back if it throws.
    /// - Parameter timeout: for the whole transaction, including connecting.
    public func withTransaction<Value>(
        timeout: Duration, _ body: (BoltTransaction) async throws -> Value
    ) async throws -> Value {
        let deadline = NIODeadline.now() + TimeAmount(timeout)
        let connection = try await lease(until: deadline)
        do {
            _ = try await connection.exchange([.begin(options(timeout))], until: deadline)
            let value = try await body(BoltTransaction(connection: connection, deadline: deadline))
            _ = try await connection.exchange([.commit], until: deadline)
            release(connection, isReusable: true)
            return value
        } catch {
            release(connection, isReusable: false)
            throw error
        }
    }

    private func options(_ timeout: Duration) -> BoltValue {
        var options = ["tx_timeout": BoltValue(max(1, Int(timeout / .milliseconds(1))))]
        options["db"] = configuration.database.map(BoltValue.string)
        return .map(options)
    }

    private func lease(until deadline: NIODeadline) async throws(BoltError) -> BoltConnection {
        guard deadline > .now(), !Task.isCancelled else { throw .timeout }
        let idle = try pool.withLock { (pool) throws(BoltError) -> BoltConnection? in
            guard pool.leased < configuration.limits.connections else { throw .busy }
            pool.leased += 1
            pool.idle.removeAll { !$0.isOpen }
            return pool.idle.popLast()
        }
        if let idle { return idle }
        do {
            return try await connect(until: deadline)
        } catch {
            pool.withLock { $0.leased -= 1 }
            throw error
        }
    }

    private func release(_ connection: BoltConnection, isReusable: Bool) {
        if !isReusable { connection.close() }
        pool.withLock { pool in
            pool.leased -= 1
            if isReusable { pool.idle.append(connection) }
        }
    }

    private func connect(until deadline: NIODeadline) async throws(BoltError) -> BoltConnection {
        var addresses = try await resolve(Duration(deadline - .now()))[...]
        while let address = addresses.popFirst() {
            // An address that drops packets must leave time for the others.
            let share = TimeAmount.nanoseconds((deadline - .now()).nanoseconds / Int64(addresses.count + 1))
            do {
                return try await BoltConnection(
                    to: address, configuration, tls: tls, connectingUntil: .now() + min(share, .seconds(2)),
                    until: deadline)
            } catch {
                switch error {
                case .unavailable, .timeout: if addresses.isEmpty { throw error }
                case .configuration, .tls, .busy, .server, .protocolViolation: throw error
                }
            }
        }
        throw .unavailable("\(configuration.host) has no address")
    }
}

/// An open transaction. Run one statement at a time, and only inside `BoltClient.withTransaction`.
public struct BoltTransaction {
    let connection: BoltConnection
    let deadline: NIODeadline

    @discardableResult
    public func run(_ statement: BoltStatement) async throws(BoltError) -> [BoltRecord] {
        try await connection.exchange([.run(statement), .pullAll], until: deadline)[1]
    }
}
