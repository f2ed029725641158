import COpenSSL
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
        let serverName = endpoint.hasHostName ? endpoint.host : nil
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

    /// SwiftNIO also accepts a certificate for the IP address that the name resolved to, which would trust DNS.
    func verify(hostName: String, timeout: Duration) async throws(RedisError) {
        // Any reply shows that the TLS handshake is complete.
        _ = try await send(["PING"], timeout: timeout)
        guard let der = try? await channel.nioSSL_peerCertificate().get()?.toDERBytes() else { throw .closed }
        let certificate = der.withUnsafeBufferPointer { bytes in
            var cursor = bytes.baseAddress
            return d2i_X509(nil, &cursor, bytes.count)
        }
        defer { X509_free(certificate) }
        let name = hostName.hasSuffix(".") ? String(hostName.dropLast()) : hostName
        guard let certificate, X509_check_host(certificate, name, 0, 0, nil) == 1 else { throw .wrongHost }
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

extension RedisEndpoint {
    var hasHostName: Bool { (try? SocketAddress(ipAddress: host, port: 0)) == nil }
}
