import AgentRuntime
import AnalysisKit
import JSON
import Telemetry
import Tracing

/// Gives each run of a tool its span. Tools run in other processes, so the spans are made afterwards, of the times that those
/// have measured.
struct TracedTools: ToolHost {
    let host: any ToolHost

    func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome] {
        let outcomes = try await host.run(tools, arguments, in: session)
        guard let trace = TraceContext.current, trace.isSampled else { return outcomes }
        // They ran one after the other, and the last has just ended.
        var elapsed = Duration.zero
        for run in outcomes.reversed().map(\.run) {
            let end = SpanTime.ago(elapsed)
            // A process that has read hostile input may say anything.
            if Self.credibleSeconds.contains(run.durationSeconds) { elapsed += .seconds(run.durationSeconds) }
            let span = trace.startSpan(
                "execute_tool \(run.name.rawValue)", at: .ago(elapsed),
                ["gen_ai.operation.name": "execute_tool", "gen_ai.tool.name": .string(run.name.rawValue)])
            span?.end(errorType: run.ok ? nil : "failed", at: end)
        }
        return outcomes
    }

    private static let credibleSeconds = 0.0...86_400
}
