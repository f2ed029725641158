import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

struct TraceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trace", abstract: "Show where a request or a task spent its time, over all nodes.",
        discussion: """
            Each node keeps its last spans in memory, so name them all (--url or AMAS_NODES). Older traces are in your \
            collector. With -o json the spans are printed as OTLP/JSON.
            """)
    @Argument(help: "A task's id, a trace's id from a log line or an exemplar, or a traceparent.") var id: String
    @OptionGroup var options: ClientOptions

    func run() async throws {
        let replies = try await options.nodes().get("/api/v1/system/traces/\(traceID())")
        let resources = try replies.answers().flatMap { $0.body["resourceSpans"]?.arrayValue ?? [] }
        for case (let url, .failure(let failure)) in replies {
            Terminal.error("the spans of \(url) are missing: \(failure.message)")
        }
        let tree = SpanTree(resources)
        Terminal.error("nodes asked: \(tree.nodes.sorted().joined(separator: ", "))")
        guard !tree.isEmpty else {
            throw CommandFailure(
                code: .failed,
                message: "no node that was asked has spans of it: it was not sampled (traces.per_second), or is too old"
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
