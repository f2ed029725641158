import APICore
import APISupport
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
        // A worker's result does not list its model calls.
        let hasWorker = page.elements.contains { $0.epoch == nil }
        let calls = hasWorker ? await journal.modelCalls(of: key) : []
        return page.answer("executions", from: state, to: call) { json, execution in
            execution.write(to: &json, workerCalls: execution.epoch == nil ? calls.filter(execution.contains) : nil)
        }
    }
}

extension StoredExecution {
    fileprivate func contains(_ entry: JournalEntry) -> Bool {
        let start = entry.position.startedAt
        return entry.step == step && start >= startedAt ?? start && start <= completedAt ?? start
    }

    /// - Parameter workerCalls: nil unless a worker ran the step.
    fileprivate func write(to json: inout JSONWriter, workerCalls: [JournalEntry]?) {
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
                if name == "attempts", let workerCalls {
                    let lists = workerCalls.compactMap { RawJSON.member("provider_attempts", of: $0.fields) }
                    json.array(of: lists.flatMap { JSONValue.read(Array($0))?.arrayValue ?? [] }) { $0.raw($1.written()) }
                } else if let part = parts?[name], let result {
                    json.raw(result[part.range])
                } else {
                    json.array { _ in }
                }
            }
        }
    }
}
