import APICore
import Access
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import SwiftProtobuf

extension GatewayRoutes {
    /// Returns the stored response to a call, if there is one. Otherwise `respond` calls a provider, and must store the
    /// response if it is passed a call.
    func replaying(_ call: Call, or respond: (ReplayableCall?) async throws(Problem) -> Answer) async throws(Problem)
        -> Answer
    {
        guard case .lease(let id, let step) = call.caller.credential, let key = TaskKey(tenant: call.tenant, id: id)
        else { return try await respond(nil) }
        let state = cluster.state
        guard let task = state.task(key), let job = task.record.job(ofStep: step), job.hasLease else {
            throw TaskMeter.ended
        }
        let agent = state.agent(tenant: key.tenant, id: task.spec.steps[Int(step)].agent)
        // The running steps of a deleted agent may rely on it.
        guard agent?.record.spec.replayModelCalls ?? state.supportsModelReplay else { return try await respond(nil) }
        // The step may have got another lease while the body arrived.
        guard let holder = LeaseToken(authorization: call.modelCredential)?.holder,
            holder.leaseSha256 == job.lease.sha256
        else { throw TaskMeter.ended }
        let found = try await Problem.offLoop { () async throws -> (call: ReplayableCall, stored: Answer?) in
            let identity = try ModelCallIdentity(call, body: try promptBody(call), holder: holder)
            var replayable = ReplayableCall(
                cluster: cluster, values: values, journal: journal.journal(ofStep: step, attempt: job.claims, of: key),
                outcomes: replayOutcomes, key: key, holder: holder, identity: identity)
            let stored = try await replayable.replay()
            if stored == nil, job.claims > 1 {
                replayable.superseded = cluster.state.skippedModelResponse(
                    withPrefix: identity.prefix, by: identity.caller, of: key, step: step)
            }
            return (replayable, stored)
        }
        if let stored = found.stored { return stored }
        return try await respond(found.call)
    }
}
