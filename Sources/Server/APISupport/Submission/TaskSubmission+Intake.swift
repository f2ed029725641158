import APICore
package import Access
package import Automation
package import ClusterState
import Egress
package import JSON
package import Orchestration
package import Storage
import Telemetry

// The tasks of rules and schedules pass the same checks as those of clients.
extension TaskSubmission: TaskIntake {
    package func prepare(_ body: JSONValue, for principal: Principal) async throws(AutomationError) -> PreparedTask {
        var call = Call(posting: body.written(), to: "/api/v1/tasks", as: principal)
        // No request has started a trace for this task.
        let span = context.tracer?.startRequest("prepare_task", trace: call.trace, caller: nil, since: .zero)
        call.trace = span?.trace ?? call.trace
        do throws(Problem) {
            guard body["files"] == nil else {
                throw .invalid("files", "is not supported in rules and schedules; name upload:ID in a parameter")
            }
            let checked = try await submission(call)
            span?.end(errorType: nil)
            return PreparedTask(checked.command, downloads: checked.downloads)
        } catch {
            span?.end(errorType: error.code.rawValue)
            throw AutomationError(error)
        }
    }

    package func prepare(_ message: JSONValue, to name: ConversationName, for principal: Principal)
        async throws(AutomationError) -> SubmitTask
    {
        let key = PercentEncoding.encode(name.key)
        let path = "/api/v1/agents/\(PercentEncoding.encode(name.agent))/conversations/\(key)/messages"
        var call = Call(posting: message.written(), to: path, as: principal)
        let span = context.tracer?.startRequest("prepare_task", trace: call.trace, caller: nil, since: .zero)
        call.trace = span?.trace ?? call.trace
        do throws(Problem) {
            let known = ["value", "if_busy", "customer"] + Self.senderFields
            _ = try JSONNode.object(call.body, fields: known, limits, opaque: ["value"])
            let turn = try await authorizedTurn(call, to: name)
            span?.end(errorType: nil)
            return turn
        } catch {
            span?.end(errorType: error.code.rawValue)
            guard error.code == .notFound else { throw AutomationError(error) }
            throw AutomationError(Problem.invalid("agent", error.detail ?? "agent not found"))
        }
    }

    package func evidence(on ids: [String]) async throws(AutomationError) -> [TaskEvidence] {
        guard let store = tasks.store, let identity = ClusterIdentity(cluster.state) else { return [] }
        do throws(StorageError) {
            let found = try await store.evidence(on: ids, tenant: Cluster.defaultTenant, archiveOf: nil, of: identity)
            return found.map(\.evidence)
        } catch {
            throw AutomationError(Problem(error))
        }
    }

    package func task(_ id: String) async throws(AutomationError) -> (task: StoredTask, findings: TaskFindings) {
        do throws(Problem) {
            guard let key = TaskKey(tenant: Cluster.defaultTenant, id: id) else { throw notFound }
            let task = try await tasks.document(key, cluster.state, isStrong: false)
            let findings = try await Problem.offLoop { [files] in try await TaskFindings(of: task, in: files) }
            return (task, findings)
        } catch {
            throw AutomationError(error)
        }
    }
}
