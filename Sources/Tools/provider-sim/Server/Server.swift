import NIOCore
import NIOHTTP1
import NIOPosix

/// The stand-in at its two ports.
struct Server {
    let port: Int
    /// Takes connections and answers a TLS greeting with nonsense.
    let tlsFaultPort: Int
    private let group: MultiThreadedEventLoopGroup

    /// - Parameters:
    ///   - port: 0 for any that is free.
    ///   - seed: of what is left to chance.
    /// - Throws: if it cannot listen there.
    init(host: String, port: Int, threads: Int, seed: UInt64) throws {
        group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        let responder = Responder(providers: ProviderTable(seed: seed))
        self.port = try Server.listen(group, host, port) { channel in
            try channel.pipeline.syncOperations.addHandlers(
                ByteToMessageHandler(HTTPRequestDecoder()), Connection(responder))
        }
        tlsFaultPort = try Server.listen(group, host, 0) { channel in
            try channel.pipeline.syncOperations.addHandler(Nonsense())
        }
    }

    func stop() async throws { try await group.shutdownGracefully() }

    private static func listen(
        _ group: MultiThreadedEventLoopGroup, _ host: String, _ port: Int,
        _ initialize: @escaping @Sendable (any Channel) throws -> Void
    ) throws -> Int {
        let channel = try ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 4_096)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try initialize(channel) } }
            .bind(host: host, port: port).wait()
        return channel.localAddress?.port ?? port
    }

    private final class Nonsense: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "this is not TLS\r\n")), promise: nil)
            context.close(promise: nil)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
