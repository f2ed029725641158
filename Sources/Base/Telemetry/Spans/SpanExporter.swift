import JSON
import Synchronization

/// Sends finished spans to a collector in batches, by OTLP/HTTP. A buffer has one exporter, which does one thing at a time.
public final class SpanExporter: Sendable {
    /// Named as in `OTEL_EXPORTER_OTLP_PROTOCOL`.
    public enum Encoding: String, CaseIterable, Sendable {
        case json = "http/json"
        case protobuf = "http/protobuf"

        public var contentType: String { self == .json ? "application/json" : "application/x-protobuf" }
    }

    public struct Response: Sendable {
        let status: Int
        let retryAfter: Duration?
        let body: [UInt8]

        public init(status: Int, retryAfter: Duration? = nil, body: [UInt8] = []) {
            (self.status, self.retryAfter, self.body) = (status, retryAfter, body)
        }
    }

    /// Posts a body; nil without a response.
    public typealias Transport = @Sendable ([UInt8]) async -> Response?

    private let buffer: SpanBuffer
    private let encoding: Encoding
    private let post: Transport
    private let notBefore = Mutex(ContinuousClock.now)
    /// OpenTelemetry Protocol specification, "Retryable Response Codes".
    private static let retryable: Set = [429, 502, 503, 504]
    private static let longestWait = Duration.seconds(600)

    public init(_ buffer: SpanBuffer, encoding: Encoding = .json, post: @escaping Transport) {
        self.buffer = buffer
        self.encoding = encoding
        self.post = post
    }

    /// Exports until the calling task is cancelled.
    public func run() async {
        while (try? await Task.sleep(for: buffer.limits.spanExportInterval)) != nil { await flush() }
    }

    /// Sends what waits. What the collector cannot take now stays for the next time; what it refuses is dropped.
    public func flush() async {
        guard notBefore.withLock({ $0 }) <= .now else { return }
        var batch: [FinishedSpan]
        repeat {
            batch = buffer.nextBatch()
            guard !batch.isEmpty, let response = await post(body(of: batch)) else { return }
            if Self.retryable.contains(response.status) {
                return notBefore.withLock { $0 = .now + min(response.retryAfter ?? .zero, Self.longestWait) }
            }
            let rejected = (200..<300).contains(response.status) ? rejectedSpans(in: response.body) : batch.count
            buffer.settle(batch, rejected: min(max(rejected, 0), batch.count))
        } while batch.count == buffer.limits.spanBatch
    }

    private func body(of batch: [FinishedSpan]) -> [UInt8] {
        let json = buffer.document(batch)
        return encoding == .json ? json : OTLPProtobuf.request(from: JSONValue.read(json) ?? .null)
    }

    /// The count of a partial success, which must not be retried.
    private func rejectedSpans(in body: [UInt8]) -> Int {
        guard encoding == .json else { return OTLPProtobuf.rejectedSpans(in: body) }
        let count = JSONValue.read(body)?["partialSuccess"]?["rejectedSpans"]
        return Int(count?.integerValue ?? count?.stringValue.flatMap { Int64($0) } ?? 0)
    }
}
