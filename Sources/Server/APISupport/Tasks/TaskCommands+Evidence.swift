package import APICore
import Access
import ClusterState
import Logging
import Orchestration
import Storage

// What the log does not know of a task any more is read from PostgreSQL and travels with the command (`design/state.md` 21).
extension TaskCommands {
    /// Proposes a command, and again with evidence as long as it is refused for the want of it.
    package func propose(_ command: Provable, _ call: Call) async throws(Problem) -> Accepted {
        var command = command
        for read in 0...limits.evidenceReads {
            try await checkActions(of: command, call)
            let rejection: Rejection
            switch try await propose(command.body, call) {
            case .accepted(let accepted): return accepted
            case .rejected(let reason): rejection = reason
            }
            let state = cluster.state
            guard let store = tasks.store, let identity = ClusterIdentity(state), command.lacksEvidence(rejection) else {
                throw explained(refusal(rejection), to: call)
            }
            guard state.machineVersion >= ClusterState.evidenceSince else {
                throw try await refusalWithoutEvidence(rejection, command, call)
            }
            guard read < limits.evidenceReads else { break }
            if rejection == .stale { try? await Task.sleep(for: .milliseconds(limits.evidencePauseMilliseconds)) }
            let ids = command.absentIDs(in: state, tenant: call.caller.tenant)
            var found: [StoredEvidence]
            do throws(StorageError) {
                found = try await store.evidence(
                    on: ids, tenant: call.caller.tenant, archiveOf: command.subjectID, of: identity)
            } catch {
                logger.debug("task store query failed", metadata: ["error": "\(error)"])
                throw Problem(error)
            }
            if state.tasksExpiredWall > 0, let id = command.subjectID, ids.contains(id),
                let key = TaskKey(tenant: call.caller.tenant, id: id), try await tasks.stored(key).get() == nil
            {
                throw notFound
            }
            // Nothing that was needed is there, and what the log said of the rest stands.
            if found.isEmpty, rejection != .stale { throw refusal(rejection) }
            for (index, stored) in found.enumerated() {
                guard let spec = stored.archive?.spec else { continue }
                found[index].archive?.spec = try await conversations.restoringKey(in: spec, of: state)
            }
            command.take(found, about: ids)
        }
        throw Problem(.storeUnavailable, "PostgreSQL has not caught up with the tasks evicted from the live state")
    }

    /// A task runs as its creator, so the caller who starts it needs the same permission.
    private func checkActions(of command: Provable, _ call: Call) async throws(Problem) {
        guard case .execute(let execute) = command.kind, let key = TaskKey(tenant: call.tenant, id: execute.taskID) else {
            return
        }
        var live = cluster.state.task(key)
        if live == nil { live = try await newest().task(key) }
        let spec = live?.spec ?? execute.archive.spec
        for step in spec.steps where live?.status.isTerminal != false && call.caller.scope != nil {
            guard cluster.state.agent(tenant: call.tenant, id: step.agent)?.record.isUsable(in: call.caller.scope) != false else {
                throw Problem(.forbidden, "the agent \(step.agent) belongs to another team")
            }
        }
        if spec.automation.performsActions {
            try await require(.useIntegrations, for: "the task performs an action", call)
        }
    }

    /// While a node of the cluster does not know evidence, a task that has left can only be read.
    private func refusalWithoutEvidence(
        _ rejection: Rejection, _ command: Provable, _ call: Call
    ) async throws(Problem) -> Problem {
        let id = if case .unknownDependency(let id) = rejection { id } else { command.subjectID }
        guard let key = id.flatMap({ TaskKey(tenant: call.caller.tenant, id: $0) }),
            try await tasks.stored(key).get() != nil
        else { return refusal(rejection) }
        return Problem(.archived, "task \(key.id) can be used again once all nodes have been upgraded")
    }
}
