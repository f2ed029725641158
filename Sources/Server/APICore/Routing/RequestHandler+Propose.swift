import Access
package import ClusterState
import Orchestration
package import RaftServer
import Telemetry

extension RequestHandler {
    /// The one way from a request into the log: the command carries who asked for it, so that no write is without its
    /// record in the audit chain.
    package func propose(_ body: Command.OneOf_Body, for call: Call) async throws(RequestError) -> Outcome {
        var act = call.act(body.resource)
        if let details = body.auditDetails {
            act.details = act.details.isEmpty ? details : "\(details), \(act.details)"
        }
        return try await cluster.propose(
            body, tenant: call.caller.tenant, act: act.redacted, despiteCongestion: call.isSparedInOverload)
    }

    /// What the client is told of a refusal.
    package func refusal(_ rejection: Rejection) -> Problem {
        metrics.count(rejection)
        return Problem(rejection)
    }

    /// For what is done without a command: the audit chain hears of it a moment later.
    package func note(_ result: ActResultCode, _ resource: String, _ call: Call) {
        var act = call.act(resource)
        act.resultCode = result
        trail.note(act, tenant: call.tenant)
    }
}

extension APIMetrics {
    fileprivate func count(_ rejection: Rejection) {
        switch rejection {
        case .overloaded: refusals.with("budget").increment()
        case .idempotencyTableFull: refusals.with("idempotency_table").increment()
        case .windowExceeded: refusals.with("window").increment()
        case .malformed, .noCluster, .clusterExists, .invalid, .tooLarge, .idempotencyConflict, .unknownTask,
            .unknownNode,
            .unknownIncarnation, .unknownDependency, .unknownStep, .alreadyExists, .evicted, .wrongState,
            .stepAlreadyCompleted, .fenced, .stale, .sessionEnded, .outcomeForgotten, .notAllNodesReady,
            .changeInFlight,
            .noVoterLeft, .tooManyVoters, .notApproved, .noAttemptsLeft, .unknownAgent, .tooManyAgents,
            .noDeadLetter, .unknownUser, .unknownCredential,
            .lastAdministrator, .conversation, .tooMany, .repeated:
            break
        }
    }
}
