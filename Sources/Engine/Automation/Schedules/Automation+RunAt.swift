import ClusterState
import Logging
import RaftServer
import SwiftProtobuf

extension Automation {
    /// Starts a task whose `run_at` has come.
    func start(_ document: StoredDocument, intake: any TaskIntake) async throws(AutomationError) -> Dispatcher.Progress
    {
        var transaction = Transaction()
        transaction.remove(.start, document.id, if: .as(document))
        transaction.command.releasedTaskID = document.id
        do throws(AutomationError) {
            _ = try await log.commit(transaction)
        } catch .rejected(.unknownDependency) {
            try await releaseWithEvidence(document.id, intake)
            transaction.command.releasedTaskID = ""
            _ = try await log.commit(transaction)
        }
        return .now
    }

    /// Reads from PostgreSQL how the dependencies have ended that are no longer in the live state.
    private func releaseWithEvidence(_ id: String, _ intake: any TaskIntake) async throws(AutomationError) {
        guard log.state.machineVersion >= ClusterState.releaseWithEvidenceSince else {
            throw .unavailable("the task starts once all nodes have been upgraded")
        }
        guard let key = TaskKey(tenant: tenant, id: id), let task = log.state.task(key) else { return }
        var command = ExecuteTask()
        command.taskID = id
        command.requestedBy = "\(DocumentName.start)/\(id)"
        command.evidence = try await intake.evidence(on: task.spec.dependsOn)
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await log.propose(.executeTask(command), act: nil)
        } catch {
            throw .write(error)
        }
        guard case .rejected(let rejection) = outcome else { return }
        guard case .unknownDependency(let dependency) = rejection else { throw .rejected(rejection) }
        logger.warning(
            "run_at: the task stays held, because a dependency no longer exists",
            metadata: ["task_id": "\(id)", "dependency": "\(dependency)"])
    }
}
