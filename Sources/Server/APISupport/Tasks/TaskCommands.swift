package import APICore
import Access
package import ClusterState
import HTTPTypes
import Orchestration
import RaftServer
import Telemetry

/// Proposes the commands that create and control tasks.
package struct TaskCommands: RequestHandler {
    package let context: APIContext
    package let tasks: TaskReader
    let conversations: ConversationReader
    let submissions: SubmissionGate

    package func execute(_ call: Call, onlyDeadLetter: Bool) async throws(Problem) -> Answer {
        let key = try key(call)
        if !call.body.isEmpty { _ = try object(call.body, fields: []) }
        var command = ExecuteTask()
        command.apiKey = call.caller.grant(in: cluster.state).apiKey
        command.taskID = key.id
        command.onlyDeadLetter = onlyDeadLetter
        command.requestedBy = call.caller.name
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        return try await triggered(try await propose(Provable(.execute(command)), call))
    }

    /// A repeated request gets its first outcome, even if the checks before its proposal fail by now.
    /// - Throws: `problem`, for a request that is not repeated or has lost a permission.
    package func firstOutcome(under idempotency: IdempotencyKey?, _ call: Call, despite problem: Problem)
        throws(Problem) -> Accepted
    {
        guard problem.dependsOnState, let idempotency else { throw problem }
        let state = cluster.state
        guard let first = state.firstOutcome(of: idempotency, tenant: call.tenant) else {
            guard state.knows(idempotency, tenant: call.tenant) else { throw problem }
            throw Problem(Rejection.idempotencyConflict)
        }
        metrics.idempotencyReplays.increment()
        return Accepted(key: first.task, revision: first.revision, isReplayed: true)
    }

    /// Names the caller's share if that is why admission has refused.
    func explained(_ problem: Problem, to call: Call) -> Problem {
        if problem.code == .overloaded, cluster.state.exceedsHistoryShare(call.caller.name) {
            var problem = problem
            problem.detail =
                "the checkpoints and streams of \(call.caller.name)'s unfinished tasks have used up their share of "
                + "history_limit_bytes; wait for some tasks, cancel them, or raise the limit"
            return problem
        }
        guard problem.code == .overloaded, cluster.state.exceedsShare(call.caller.name) else { return problem }
        var problem = problem
        problem.detail =
            "the admission limit is nearly reached, and the tasks of \(call.caller.name) that are live or not yet written "
            + "to PostgreSQL have used up their share; wait for some, or cancel them"
        return problem
    }

    package func triggered(_ accepted: Accepted) async throws(Problem) -> Answer {
        let state = cluster.state
        var answer = tasks.answer(try await tasks.document(accepted.key, state, isStrong: true), state, status: 202)
        answer.headers[.location] = "/api/v1/tasks/\(accepted.key.id)"
        if accepted.isReplayed { answer.headers[.idempotencyReplayed] = "true" }
        return answer
    }

    /// If the outcome is unknown because this node was paused or declared dead, a command with an idempotency key is
    /// proposed once more. The second outcome is then that of the first proposal.
    package func propose(_ body: Command.OneOf_Body, _ call: Call) async throws(Problem) -> Decision {
        if case .executeTask(let command) = body, let key = TaskKey(tenant: call.tenant, id: command.taskID) {
            // If this fails, apply rejects the command with a request to retry.
            try? await cluster.unfoldIfFinished(key)
        }
        var outcome = await attempt(body, call)
        // This node may not have seen the task finish until it applied the rejection.
        if case .executeTask(let command) = body, case .outcome(.rejected(.overloaded)) = outcome,
            let key = TaskKey(tenant: call.tenant, id: command.taskID), cluster.state.isFolded(key)
        {
            try? await cluster.unfoldIfFinished(key)
            outcome = await attempt(body, call)
        }
        // A failure of the second proposal does not reveal the outcome of the first.
        if outcome.isUnknown, try idempotency(call) != nil, case .outcome(let second) = await attempt(body, call) {
            outcome = .outcome(second)
        }
        switch try outcome.known() {
        case .task(let key, let revision): return .accepted(Accepted(key: key, revision: revision, isReplayed: false))
        case .replayed(let key, let revision):
            metrics.idempotencyReplays.increment()
            return .accepted(Accepted(key: key, revision: revision, isReplayed: true))
        case .rejected(let rejection): return .rejected(rejection)
        case .done, .batch: throw Problem(.internal)
        }
    }

    private func attempt(_ body: Command.OneOf_Body, _ call: Call) async -> Attempt {
        do throws(RequestError) {
            return .outcome(try await propose(body, for: call))
        } catch {
            if case .overloaded = error {
                metrics.refusals.with(SubmissionGate.Refusal.backlog.rawValue).increment()
                submissions.noteCongestion()
            }
            return .error(error)
        }
    }

    private enum Attempt {
        case outcome(Outcome)
        case error(RequestError)

        /// The command may have taken effect, and a second proposal can show whether it has.
        var isUnknown: Bool {
            switch self {
            case .error(.timedOut), .outcome(.rejected(.sessionEnded)), .outcome(.rejected(.outcomeForgotten)): true
            case .outcome, .error(.noQuorum), .error(.cutOff), .error(.overloaded), .error(.diskFull),
                .error(.rolledBack), .error(.tooLarge), .error(.stopped), .error(.cancelled):
                false
            }
        }

        func known() throws(Problem) -> Outcome {
            switch self {
            case .outcome(let outcome): return outcome
            case .error(let error): throw Problem(write: error)
            }
        }
    }

    package enum Decision {
        case accepted(Accepted)
        case rejected(Rejection)
    }

    /// What a write did: the task, and the revision that the first request gave it.
    package struct Accepted {
        package var key: TaskKey
        var revision: Revision
        package var isReplayed: Bool

        package init(key: TaskKey, revision: Revision, isReplayed: Bool) {
            self.key = key
            self.revision = revision
            self.isReplayed = isReplayed
        }
    }
}
