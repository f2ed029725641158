import AgentRuntime
import ClusterState
import Telemetry
import Tracing

/// Counts and traces the runs of agents on this node. A step that runs twice counts twice, though it commits once.
struct StepTelemetry: Sendable {
    private let executions: CounterFamily
    private let duration: HistogramFamily
    private let quality: HistogramFamily
    private let tokens: CounterFamily
    private let cost: CounterFamily
    private let tools: CounterFamily
    private let reports: CounterFamily
    private let patches: CounterFamily

    init(registry: MetricsRegistry) {
        executions = registry.counters(
            "amas_agent_executions_total", help: "Agent runs: completed, failed or cancelled.",
            labels: ["agent", "status"])
        duration = registry.histograms(
            "amas_agent_duration_seconds", help: "Duration of agent runs, including tool and model calls.",
            unit: .seconds,
            labels: ["agent"], buckets: .tasks)
        quality = registry.histograms(
            "amas_agent_quality_ratio", help: "Quality scores of agent results.", unit: .ratio, labels: ["agent"],
            buckets: .ratio)
        tokens = registry.counters(
            "amas_agent_tokens_total", help: "Tokens used by agent results.", labels: ["agent", "type"])
        cost = registry.counters(
            "amas_agent_cost_usd_total", help: "Cost of agent results.", unit: .usd, labels: ["agent"])
        tools = registry.counters(
            "amas_agent_tool_runs_total", help: "Tool runs by agents: ok or failed.", labels: ["agent", "result"])
        patches = registry.counters("amas_agent_patches_total", help: "Agent results with a patch.", labels: ["agent"])
        reports = registry.counters(
            "amas_agent_model_reports_total",
            help: "Reports for which a model was configured: with its output (used) or without it (missing).",
            labels: [.known("model", ["used", "missing"])])
    }

    /// - Parameter run: gives nil if it was cancelled.
    func observe(_ agent: String, of task: TaskKey, _ run: () async -> StepReport?) async -> StepReport? {
        let start = ContinuousClock.now
        let span = Telemetry.TraceContext.current?.startSpan(
            "invoke_agent \(agent)", SpanAttributes(operation: "invoke_agent", agent: agent, task: task))
        let report = await LogContext.with(trace: span?.traceContext, operation: run)
        let trouble = report == nil ? "cancelled" : report?.outcome == .completed ? nil : "failed"
        span?.end(errorType: trouble)
        executions.with(agent, trouble ?? "completed").increment()
        duration.with(agent).observe(.now - start, in: span?.traceContext)
        if let result = report?.result { count(result, of: agent) }
        return report
    }

    private func count(_ result: AgentResult, of agent: String) {
        quality.with(agent).observe(result.qualityScore)
        tokens.with(agent, "input").increment(by: result.tokens.input)
        tokens.with(agent, "output").increment(by: result.tokens.output)
        cost.with(agent).increment(by: Double(result.costMicroUSD) / 1_000_000)
        if result.modelError != nil || !result.attempts.isEmpty {
            reports.with(result.modelError == nil ? "used" : "missing").increment()
        }
        if result.artifacts.contains(where: \.isPatch) { patches.with(agent).increment() }
        for tool in result.tools { tools.with(agent, tool.ok ? "ok" : "failed").increment() }
    }
}
