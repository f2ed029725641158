import APICore
import Access
import HTTPTypes
import Telemetry

extension SystemRoutes {
    var traces: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/system/traces/{trace_id}", access: .needs(.monitorSystem), traits: .probe,
                operation: "read_trace", summary: "Get the spans of a trace that this node has retained, as OTLP/JSON.",
                responses: [.init(200, "This node's spans; may be empty.", schema: "Trace")], handler: readTrace)
        ]
    }

    private func readTrace(_ call: Call) async throws(Problem) -> Answer {
        guard let id = TraceID(call.parameters[0]) else {
            throw Problem(.notFound, "a trace ID must be 32 lower-case hexadecimal digits")
        }
        guard let spans = context.tracer?.spans else { throw Problem(.notFound, "tracing is disabled on this node") }
        return .json(spans.document(of: id))
    }
}
