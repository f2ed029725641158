import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

struct TraceCommand: AsyncParsableCommand, TaskIDArgument {
    static let configuration = CommandConfiguration(
        commandName: "trace", abstract: "Show the trace of a request or task across all nodes.",
        discussion: """
            Each node keeps its recent spans in memory, so specify all nodes (--url or AMAS_NODES). Older traces are \
            in your collector. With -o json, spans are printed as OTLP/JSON.
            """)
    @Argument(help: "Task ID, trace ID (from a log line or an exemplar) or traceparent.") var id: String
    @OptionGroup var options: ClientOptions

    func run() async throws {
        let replies = try await options.nodes().get("/api/v1/system/traces/\(traceID())")
        let resources = try replies.answers().flatMap { $0.body["resourceSpans"]?.arrayValue ?? [] }
        for case (let url, .failure(let failure)) in replies {
            Terminal.error("cannot get spans from \(url): \(failure.message)")
        }
        let tree = SpanTree(resources)
        Terminal.error("nodes queried: \(tree.nodes.sorted().joined(separator: ", "))")
        guard !tree.isEmpty else {
            throw CommandFailure(
                code: .failed,
                message:
                    "no queried node has spans of this trace: it was not sampled (traces.per_second), or is too old"
            )
        }
        switch options.output {
        case .json: TaskPrinting.printJSON(["resourceSpans": .array(resources)])
        case .table: Terminal.output(tree.text)
        }
    }

    private func traceID() async throws(CommandFailure) -> TraceID {
        if let trace = TraceID(id) ?? TraceContext(traceparent: id)?.traceID { return trace }
        let events = try await options.client().request(.get, "/api/v1/tasks/\(id.percentEncoded)/events?limit=1").body
        let parent = events["events"]?.arrayValue?.first?["traceparent"]?.stringValue
        guard let trace = parent.flatMap({ TraceContext(traceparent: $0) }) else {
            throw CommandFailure(code: .failed, message: "the task has no trace")
        }
        return trace.traceID
    }
}
