import ClusterState
import Storage
import Telemetry
import Tracing

extension Projector {
    /// One write has as many causes as tasks: its span is a child of the first sampled one, and links to the others.
    static func traced<Written>(
        _ items: [OutboxItem], of state: ClusterState, _ write: () async throws(StorageError) -> Written
    ) async throws(StorageError) -> Written {
        let causes = items.compactMap { state.task($0.key).flatMap { Telemetry.TraceContext($0.spec.trace) } }
            .filter(\.isSampled)
        guard let span = causes.first?.startSpan("project", ["amas.batch.tasks": .int64(Int64(items.count))]) else {
            return try await write()
        }
        for cause in causes.dropFirst() { span.addLink(to: cause) }
        return try await LogContext.with(trace: span.traceContext) { () async -> Result<Written, StorageError> in
            do throws(StorageError) {
                let written = try await write()
                span.end()
                return .success(written)
            } catch {
                span.end(errorType: "failed")
                return .failure(error)
            }
        }.get()
    }
}
