import APICore
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

extension TaskRoutes {
    /// `GET /api/v1/tasks/{task_id}/executions`: every attempt at every step, and whom it asked.
    func listExecutions(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let key = try key(call)
        let (state, isStrong) = try await tasks.state(for: call, about: key)
        let task = try await tasks.document(key, state, isStrong: isStrong)
        let page = request.page(of: task.executions) { "\($0.stepID).\($0.attempt)" }
        return page.answer("executions", from: state, to: call) { $1.write(to: &$0) }
    }
}

extension StoredExecution {
    fileprivate func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("step", stepID)
            json.field("agent", agent)
            json.field("attempt", attempt)
            json.field("status", status.name)
            json.field("epoch", epoch)
            json.field("node", node)
            json.field("summary", summary)
            json.field("provider", provider)
            json.field("model", model)
            json.usage(inputTokens: inputTokens, outputTokens: outputTokens, costMicroUSD: costMicroUSD)
            json.field("started_at", startedAt?.rfc3339)
            json.field("completed_at", completedAt?.rfc3339)
            json.field("duration_seconds", decimal: durationMilliseconds, digits: 3)
            json.name("error_details")
            if let failure { failure.write(to: &json) } else { json.null() }
            let parts = result.flatMap { try? JSONReader.read($0, limits: StoredTask.ownLimits) }
            for name in ["tools", "attempts"] {
                json.name(name == "tools" ? "tools" : "provider_attempts")
                if let part = parts?[name], let result { json.raw(result[part.range]) } else { json.array { _ in } }
            }
        }
    }
}
