import NIOCore
import NIOPosix
import NIOSSL

/// One connection to the server, usable from any thread.
struct Connection: Sendable {
    private let channel: any Channel
    private let pipeline: NIOLoopBound<CommandPipeline>

    /// Connects to `address`, which is the endpoint's host or one of its IP addresses.
    static func open(
        _ address: String, of endpoint: RedisEndpoint, tls: NIOSSLContext?, settings: RedisClient.Settings
    ) async throws(RedisError) -> Connection {
        // The singleton group never shuts down. SwiftNIO resolves names on a dispatch queue.
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(TimeAmount(settings.connectTimeout))
        let connected =
            if let literal = try? SocketAddress(ipAddress: address, port: endpoint.port) {
                bootstrap.connect(to: literal)
            } else {
                bootstrap.connect(host: address, port: endpoint.port)
            }
        // Without a server name, the certificate is checked against the IP address.
        let serverName = (try? SocketAddress(ipAddress: endpoint.host, port: 0)) == nil ? endpoint.host : nil
        do {
            return try await connected.flatMapThrowing { channel in
                let pipeline = CommandPipeline(settings)
                do {
                    if let tls {
                        try channel.pipeline.syncOperations.addHandler(
                            NIOSSLClientHandler(context: tls, serverHostname: serverName))
                    }
                    try channel.pipeline.syncOperations.addHandler(pipeline)
                } catch {
                    channel.close(promise: nil)
                    throw error
                }
                return Connection(channel: channel, pipeline: NIOLoopBound(pipeline, eventLoop: channel.eventLoop))
            }.get()
        } catch {
            throw RedisError(network: error)
        }
    }

    func send(_ arguments: [[UInt8]], timeout: Duration, completion: @escaping CommandPipeline.Completion) {
        let command = CommandPipeline.encode(arguments)
        channel.eventLoop.execute { pipeline.value.send(command, timeout: timeout, completion: completion) }
    }

    func send(_ arguments: [String], timeout: Duration) async throws(RedisError) -> Reply {
        try await withCheckedContinuation { continuation in
            send(arguments.map { Array($0.utf8) }, timeout: timeout) { continuation.resume(returning: $0) }
        }.get()
    }

    func close(because error: RedisError) {
        channel.eventLoop.execute { pipeline.value.close(because: error) }
    }

    /// Sends a PING at each interval until the connection closes, and returns why it closed.
    func monitor(every interval: Duration, timeout: Duration) async -> RedisError {
        let delay = TimeAmount(interval)
        let heartbeat = channel.eventLoop.scheduleRepeatedTask(initialDelay: delay, delay: delay) { _ in
            send([Array("PING".utf8)], timeout: timeout) { _ in }
        }
        defer { heartbeat.cancel() }
        return (try? await channel.closeFuture.map { pipeline.value.failure }.get()) ?? .closed
    }
}
