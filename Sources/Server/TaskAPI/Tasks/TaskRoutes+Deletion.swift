import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import Orchestration
import RaftServer
import Storage
import Telemetry

extension TaskRoutes {
    /// `DELETE /api/v1/tasks/{task_id}`
    func deleteTask(_ call: Call) async throws(Problem) -> Answer {
        let (key, state) = (try key(call), try await newest())
        guard state.machineVersion >= ClusterState.deletionSince else {
            throw Problem(
                .wrongState,
                "deleting tasks needs state machine version \(ClusterState.deletionSince), which starts once all nodes "
                    + "have been upgraded")
        }
        let task = try await tasks.document(key, state, isStrong: true)
        let (dependent, lists) = try await Problem.offLoop {
            (state.unfinishedDependent(of: key), TaskFindings.files(of: task))
        }
        if task.status.isTerminal, let dependent {
            throw Problem(
                .wrongState, "the unfinished task \(dependent.id) depends on this task; wait for it or cancel it")
        }
        var command = TaskDeleted()
        (command.taskID, command.requestedBy) = (key.id, call.caller.name)
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.taskDeleted(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(.wrongState(let status)) = outcome {
            if status.isTerminal {
                throw Problem(
                    .wrongState,
                    "the task has unfinished descendants; wait for them, or cancel this task and its detached children")
            }
            throw Problem(
                .wrongState, "only a finished task can be deleted, and this one is \(status.name); cancel it first")
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
        deletions.increment()
        tasks.archive?.remove(key, in: state)
        // The projector finds these lists only if PostgreSQL has the task. One that is missed here expires.
        for id in lists where (try? await files?.file(id, .findings, tenant: key.tenant))?.owner == task.createdBy {
            try? await files?.discard(id)
        }
        try? await files?.discardValues(of: key)
        var answer = Answer(status: 204)
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}
