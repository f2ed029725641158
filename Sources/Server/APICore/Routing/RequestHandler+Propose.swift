import Access
import ClusterState
import Orchestration
import RaftServer

extension Handlers {
    /// The one way from a request into the log: the command carries who asked for it, so that no write is without its
    /// record in the audit chain.
    func propose(_ body: Command.OneOf_Body, for call: Call) async throws(RequestError) -> Outcome {
        try await cluster.propose(body, tenant: call.caller.tenant, act: call.act(body.resource).redacted)
    }

    /// For what is done without a command: the audit chain hears of it a moment later.
    func note(_ result: ActResultCode, _ resource: String, _ call: Call) {
        var act = call.act(resource)
        act.resultCode = result
        trail.note(act, tenant: call.tenant)
    }
}
