import Egress
import Logging
import Providers
import Telemetry
import Tracing

/// The node's tracer, and the way of its spans to the collector.
struct NodeTraces {
    let tracer: NodeTracer
    /// Nil without a collector.
    private let export: (exporter: SpanExporter, loop: Task<Void, Never>)?

    private static let deadlines = EgressDeadlines(total: .seconds(10))
    /// A collector that hangs must not hold up the node's end.
    private static let lastExport = Duration.seconds(1)

    /// From here on every span of the process is this tracer's.
    init(_ configuration: NodeConfiguration, client: EgressClient, registry: MetricsRegistry, logger: Logger) {
        let url = configuration.tracesURL
        let spans = SpanBuffer(source: configuration.logSource, isExported: url != nil, registry: registry)
        tracer = NodeTracer(spans: spans, tracesPerSecond: configuration.tracesPerSecond)
        InstrumentationSystem.bootstrap(tracer)
        export = url.map { url in
            let collector = configuration.collector
            let headers = [HTTPHeader("Content-Type", collector.encoding.contentType)] + collector.headers
            let exporter = SpanExporter(spans, encoding: collector.encoding) {
                await Self.post($0, headers, to: url, client, logger)
            }
            return (exporter, Task { await exporter.run() })
        }
    }

    func stop() async {
        guard let export else { return }
        export.loop.cancel()
        _ = await Patience.wait(Self.lastExport) {
            await export.loop.value
            await export.exporter.flush()
        }
    }

    private static func post(
        _ body: [UInt8], _ headers: [HTTPHeader], to url: EgressURL, _ client: EgressClient, _ logger: Logger
    ) async -> SpanExporter.Response? {
        let request = EgressRequest(
            .post, url, for: .operatorConfigured(url.endpoint), headers: headers, body: body, deadlines: deadlines)
        do {
            let response = try await client.collect(request)
            let status = response.head.status
            if status >= 300 { logger.warning("the trace collector rejected spans", metadata: ["status": "\(status)"]) }
            return SpanExporter.Response(
                status: status, retryAfter: RetryAfter.parse(response.head.headers), body: response.body)
        } catch {
            if !Task.isCancelled {
                logger.warning("the trace collector rejected spans", metadata: ["reason": "\(error)"])
            }
            return nil
        }
    }
}
