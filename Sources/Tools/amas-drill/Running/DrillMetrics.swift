import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import Telemetry

/// The `amas_drill_*` metrics, with which dashboards mark the time of a drill.
final class DrillMetrics: Sendable {
    private let registry = MetricsRegistry()
    private let active: GaugeFamily
    private let availability: GaugeFamily
    private let current = Mutex<(drill: String, folder: DrillFolder)?>(nil)

    init(drills: [String]) {
        active = registry.gauges(
            "amas_drill_active", help: "1 while the drill runs.", labels: [.known("drill", drills)])
        // Without known values: a drill that has not begun has no availability, rather than one of 0.
        availability = registry.gauges(
            "amas_drill_availability_ratio", help: "Fraction of the drill's requests that have succeeded so far.",
            unit: .ratio, labels: ["drill"])
    }

    /// Shows the drill as active for the time of `work`.
    func observe(_ drill: String, in folder: DrillFolder, _ work: () async throws -> Void) async rethrows {
        current.withLock { $0 = (drill, folder) }
        active.with(drill).set(1)
        defer {
            refresh()
            active.with(drill).set(0)
        }
        try await work()
    }

    /// Answers every request to this port of loopback with the metrics, until the channel is closed or the program ends.
    /// - Throws: `DrillError.refused` if the port cannot be had.
    @discardableResult
    func serve(port: Int) async throws -> any Channel {
        let server = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.scheduleTask(in: .seconds(Limits.scrapeSeconds)) { channel.close(promise: nil) }
                return channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(ScrapeHandler(metrics: self))
                }
            }
        do {
            return try await server.bind(host: "127.0.0.1", port: port).get()
        } catch {
            throw DrillError.refused("metrics cannot be served on port \(port): \(error)")
        }
    }

    fileprivate func exposition() -> String {
        refresh()
        return registry.exposition(.prometheusText)
    }

    private func refresh() {
        guard let (drill, folder) = current.withLock({ $0 }), let ratio = folder.publishedAvailability else { return }
        availability.with(drill).set(ratio)
    }
}

private final class ScrapeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let metrics: DrillMetrics

    init(metrics: DrillMetrics) { self.metrics = metrics }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .end = unwrapInboundIn(data) else { return }
        let (body, channel) = (ByteBuffer(string: metrics.exposition()), context.channel)
        let headers: HTTPHeaders = [
            "content-type": ExpositionFormat.prometheusText.contentType, "content-length": "\(body.readableBytes)",
            "connection": "close",
        ]
        context.write(wrapOutboundOut(.head(.init(version: .http1_1, status: .ok, headers: headers))), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in channel.close(promise: nil) }
    }
}
