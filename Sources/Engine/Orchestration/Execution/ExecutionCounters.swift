public import Telemetry

/// What executors count.
public struct ExecutionCounters: Sendable {
    let started: Counter
    let fenced: Counter
    let running: Gauge
    let steps: StepTelemetry

    public init(registry: MetricsRegistry) {
        started = registry.counter(
            "amas_task_starts_total",
            help: "Task attempts started on this node; a task may start more than once.")
        fenced = registry.counter(
            "amas_task_fenced_commits_total",
            help: "Steps and results from this node that were fenced because another node owns the task.")
        running = registry.gauge("amas_tasks_running", help: "Tasks running on this node.")
        steps = StepTelemetry(registry: registry)
    }
}
