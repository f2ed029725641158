import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP2
import NIOHTTPTypesHTTP2
import NIOSSL

/// Connections under TLS, with the certificate that is in use when a client connects: HTTP/2 with those that offer it,
/// HTTP/1 with the others. Hummingbird's own HTTP/2 channel is no choice: its limits cannot be set, nor its certificate
/// changed.
struct SecureChannel: ServerChildChannel {
    typealias Streams = NIOHTTP2Handler.AsyncStreamMultiplexer<HTTP1Channel.Value>

    struct Value: ServerChildChannelValue {
        /// Fails if the handshake does.
        var protocols: EventLoopFuture<NIONegotiatedHTTPVersion<HTTP1Channel.Value, Streams>>
        var channel: any Channel
    }

    /// Also answers what comes over a stream of HTTP/2.
    let http: HTTP1Channel
    let certificate: ServerCertificate
    let condition: ServerCondition
    let limits: APILimits

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        do {
            try CloseOnExec.set(channel)
            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: certificate.context))
            try channel.pipeline.syncOperations.addHandler(HandshakeGuard(limits: limits))
        } catch {
            return channel.eventLoop.makeFailedFuture(error)
        }
        return channel.configureHTTP2AsyncSecureUpgrade(
            http1ConnectionInitializer: { channel in http.setup(channel: channel, logger: logger) },
            http2ConnectionInitializer: { channel in streams(of: channel) }
        ).map { Value(protocols: $0, channel: channel) }
    }

    private func streams(of channel: any Channel) -> EventLoopFuture<Streams> {
        channel.eventLoop.makeCompletedFuture {
            let connection = ConnectionGuard(limits: limits)
            let bound = NIOLoopBound(connection, eventLoop: channel.eventLoop)
            let streams: Streams = try channel.pipeline.syncOperations.configureAsyncHTTP2Pipeline(
                mode: .server, streamDelegate: nil, frameDelegate: connection, configuration: configuration
            ) { stream in
                stream.eventLoop.makeCompletedFuture {
                    bound.value.opened(stream)
                    try stream.pipeline.syncOperations.addHandlers([
                        HTTP2FramePayloadToHTTPServerCodec(), StreamRules(limits: limits, condition: condition),
                        RequestGuard(limits: limits, isSecure: true, isStream: true),
                    ])
                    return try HTTP1Channel.Value(wrappingChannelSynchronously: stream)
                }
            }
            try channel.pipeline.syncOperations.addHandler(connection)
            return streams
        }
    }

    private var configuration: NIOHTTP2Handler.Configuration {
        var configuration = NIOHTTP2Handler.Configuration()
        configuration.connection.initialSettings = [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: limits.streams),
            HTTP2Setting(parameter: .maxHeaderListSize, value: limits.headerBytes),
        ]
        configuration.connection.controlFrameRateLimit.maximumCount = limits.controlFrames
        configuration.connection.controlFrameRateLimit.windowLength = .milliseconds(limits.controlFrameMilliseconds)
        configuration.stream.streamResetFrameRateLimit.maximumCount = limits.streamResets
        configuration.stream.streamResetFrameRateLimit.windowLength = .seconds(limits.streamResetSeconds)
        return configuration
    }

    func handle(value: Value, logger: Logger) async {
        guard let protocols = try? await value.protocols.get() else { return }
        switch protocols {
        case .http1_1(let connection): await http.handle(value: connection, logger: logger)
        case .http2(let streams): await handle(streams, logger)
        }
    }

    private func handle(_ streams: Streams, _ logger: Logger) async {
        await withDiscardingTaskGroup { group in
            do {
                for try await stream in streams.inbound {
                    group.addTask { await http.handle(value: stream, logger: logger) }
                }
            } catch {
                logger.trace("HTTP/2 connection closed", metadata: ["error": "\(error)"])
            }
        }
    }
}
