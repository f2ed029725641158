import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import Orchestration
public import RaftServer
import ServiceLifecycle
import Synchronization
import Telemetry

/// The HTTP and WebSocket server of a node: `start`, then at the end `leave`, `drain` and `stop`, in this order.
public final class APIServer: Sendable {
    let contract: OpenAPI
    private let context: APIContext
    private let streamingGroups: [any StreamingRouteGroup]
    private let serviceLevels: ServiceLevels
    /// Nil: plaintext.
    private let certificate: ServerCertificate?
    /// That for everybody first.
    private let listeners: [Listener]
    private let running = Mutex<[Running]>([])

    private struct Listener: Sendable {
        var address: PeerAddress
        var responder: Responder
    }

    private struct Running: Sendable {
        var group: ServiceGroup
        var task: Task<Void, any Error>
        var port: Int
    }

    private var configuration: APIConfiguration { context.configuration }
    private var group: MultiThreadedEventLoopGroup { context.eventLoops }
    private var logger: Logger { context.logger }

    package init(_ context: APIContext, groups: [any RouteGroup], authorizer: RouteAuthorizer) {
        let configuration = context.configuration
        let serviceLevels = ServiceLevels(cluster: context.cluster, clock: context.clock)
        let groups = groups + [serviceLevels]
        let contract = OpenAPI(version: configuration.version, groups: groups)
        let origins = CrossOrigin(allowed: configuration.allowedOrigins, groups: groups)
        func listener(_ address: PeerAddress, _ routes: [Route]) -> Listener {
            let responder = Responder(
                context: context,
                table: RouteTable(
                    contract.completed(routes).map { authorizer.guarded($0).awaitingRecovery(of: context.cluster) }),
                origins: origins,
                serviceLevels: serviceLevels,
                nodeName: configuration.showsNode ? context.cluster.name(of: context.cluster.identity.node) : nil)
            return Listener(address: address, responder: responder)
        }
        var routes = groups.flatMap { $0.routes }
        for handler in groups.flatMap({ $0.tokenHandlers }) {
            guard let index = routes.firstIndex(where: { $0.operation == handler.operation }) else {
                preconditionFailure("no route has the operation \(handler.operation)")
            }
            routes[index].tokenHandler = handler
        }
        let address = PeerAddress(host: configuration.host, port: configuration.port)
        if let administration = configuration.administration {
            listeners = [listener(address, routes.filter { !$0.isAdministrative }), listener(administration, routes)]
        } else {
            listeners = [listener(address, routes)]
        }
        self.context = context
        self.contract = contract
        self.serviceLevels = serviceLevels
        streamingGroups = groups.compactMap { $0 as? any StreamingRouteGroup }
        certificate = configuration.tls.map { _ in ServerCertificate() }
        context.registry.gauge(
            "amas_http_certificate_expiry_timestamp_seconds",
            help: "Expiry time of the HTTP server certificate; absent without TLS.", unit: .seconds,
            sampledBy: { [certificate] in certificate?.endsAt.map { Double($0) } })
    }

    /// The port that everybody is served on; nil before `start` has returned.
    public var port: Int? { running.withLock { $0.first?.port } }
    /// That of administration, if it has one of its own.
    public var administrationPort: Int? { running.withLock { $0.count > 1 ? $0[1].port : nil } }

    /// What is served, be it where administration is.
    var routes: [Route] { listeners.last?.responder.table.routes ?? [] }

    /// Binds and serves. Returns once connections are accepted.
    /// - Throws: `ListenError`, or why the certificate cannot be used. What has begun ends with `stop`.
    public func start() async throws {
        if let certificate, let files = configuration.tls { try await load(files, into: certificate) }
        for streaming in streamingGroups { streaming.start() }
        context.rates.start()
        serviceLevels.start(on: group.next())
        warnOfUnknownRoutes(configuration.rates)
        for listener in listeners {
            let begun: Running
            do {
                begun = try await start(listener)
            } catch {
                throw ListenError(address: listener.address, cause: error)
            }
            running.withLock { $0.append(begun) }
        }
    }

    private func start(_ listener: Listener) async throws -> Running {
        let bound = AsyncThrowingStream<Int, any Error>.makeStream()
        let responder = listener.responder
        // NIO accepts four connections per turn of the event loop. Under load a turn is long, so new connections, health
        // checks among them, would wait for seconds. A batch can exceed the connection limit, so it is a small part of it.
        let acceptsPerTurn = UInt(min(256, max(4, configuration.limits.connections / 64)))
        let service = try builder.buildServer(
            configuration: ServerConfiguration(
                address: .hostname(listener.address.host, port: listener.address.port), serverName: nil,
                backlog: configuration.limits.backlog,
                availableConnectionsDelegate: .maximum(configuration.limits.connections, logger: logger)),
            eventLoopGroup: group, logger: logger,
            responder: { request, writer, channel in try await responder.respond(request, writer, channel) },
            onServerRunning: { channel in
                // Before the first connection is accepted, and before anybody is told that there is a server.
                try? await channel.eventLoop.submit { try CloseOnExec.set(channel) }.get()
                try? await channel.setOption(ChannelOptions.maxMessagesPerRead, value: acceptsPerTurn).get()
                bound.continuation.yield(channel.localAddress?.port ?? 0)
                bound.continuation.finish()
            })
        let services = ServiceGroup(configuration: .init(services: [.init(service: service)], logger: logger))
        let task = Task {
            do {
                try await services.run()
                bound.continuation.finish(throwing: CancellationError())
            } catch {
                bound.continuation.finish(throwing: error)
                throw error
            }
        }
        var iterator = bound.stream.makeAsyncIterator()
        guard let port = try await iterator.next() else { throw CancellationError() }
        return Running(group: services, task: task, port: port)
    }

    private var builder: HTTPServerBuilder {
        let limits = configuration.limits
        let streamingGroups = streamingGroups
        let certificate = certificate
        let requiresLoopbackHost = configuration.requiresLoopbackHost
        let http = HTTP1Channel.Configuration(
            additionalChannelHandlers: [
                CloseOnExec(),
                RequestGuard(limits: limits, isSecure: certificate != nil, requiresLoopbackHost: requiresLoopbackHost),
            ] + streamingGroups.map { $0.upgradeHandler() },
            idleTimeout: .seconds(limits.idleSeconds),
            httpDecoderConfiguration: .init(
                maxHeaderFieldSize: limits.headerBytes, maxHeaderListSize: limits.headerBytes,
                maxHeaderFieldCount: limits.headerFields))
        return HTTPServerBuilder { [group, condition = context.condition] responder in
            let sweeper = ConnectionSweeper(limit: limits.connections)
            let plain = HTTP1Channel(responder: responder, configuration: http)
            guard let certificate else { return LoopedChannel(plain, on: group, sweeper: sweeper) }
            let secure = SecureChannel(http: plain, certificate: certificate, condition: condition, limits: limits)
            return LoopedChannel(secure, on: group, sweeper: sweeper)
        }
    }

    /// Asks balancers to send nobody here: not ready from now on, and every answer closes its connection. Requests and
    /// WebSockets are taken as before, because those that still come have nowhere else to go.
    public func leave() {
        guard context.condition.beginLeaving() else { return }
        context.metrics.draining.set(1)
    }

    /// Takes the node out of service: waits end, WebSockets are told and closed over `drainSpreadMilliseconds`. Returns
    /// when the last is closed. New requests are still answered.
    public func drain() async {
        leave()
        guard context.condition.beginDraining() else { return }
        context.waits.close()
        for streaming in streamingGroups { await streaming.drain() }
    }

    /// Ends the requests under way (each has its own bound), closes all connections, and frees the threads.
    /// - Parameter freesThreads: false for a process that is about to exit. Hummingbird may still use an event loop
    ///   just after its server has returned, which NIO reports as an error if the loop has shut down.
    public func stop(freesThreads: Bool = true) async {
        await drain()
        let running = running.withLock { $0 }
        for listener in running { await listener.group.triggerGracefulShutdown() }
        for listener in running {
            do {
                try await listener.task.value
            } catch {
                logger.warning("HTTP server stopped with an error", metadata: ["error": "\(error)"])
            }
        }
        for streaming in streamingGroups { streaming.stop(freesThreads: freesThreads) }
        context.rates.stop()
        serviceLevels.stop()
        guard freesThreads else { return }
        do {
            try await group.shutdownGracefully()
        } catch {
            logger.warning("HTTP threads did not shut down", metadata: ["error": "\(error)"])
        }
    }
}

extension APIServer {
    /// Shows clients another certificate from now on; connections that stand go on with theirs. If the files cannot be
    /// used the log says why, and the former certificate stays.
    public func reload(_ files: TLSFiles) async {
        guard let certificate else { return }
        do {
            try await load(files, into: certificate)
        } catch {
            logger.error("cannot reload the HTTP server certificate; the previous one stays in use: \(error)")
        }
    }

    /// Other limits hold from now on.
    public func change(_ limits: RateLimits) {
        warnOfUnknownRoutes(limits)
        context.rates.change(limits)
    }

    /// Only here it is known which there are.
    private func warnOfUnknownRoutes(_ limits: RateLimits) {
        let known = Set(routes.map(\.operation))
        for name in limits.routes.keys.sorted() where !known.contains(name) {
            logger.warning("rate limit configured for unknown route", metadata: ["operation": "\(name)"])
        }
    }

    /// On a thread that may block.
    private func load(_ files: TLSFiles, into certificate: ServerCertificate) async throws {
        let now = context.clock().microsecondsSince1970 / 1_000_000
        try await NIOThreadPool.singleton.runIfActive { try certificate.load(files, now: now) }
        let days = ((certificate.endsAt ?? now) - now) / 86_400
        logger.log(
            level: days < Self.warningDays ? .warning : .notice, "HTTP server certificate loaded",
            metadata: ["certificate": "\(files.certificate)", "days_left": "\(days)"])
    }

    private static let warningDays: Int64 = 14
}

/// An address on which the server cannot listen.
public struct ListenError: Error {
    public var address: PeerAddress
    public var cause: any Error
}
