package import APICore
import Access
import ClusterState
import Orchestration
package import Providers
import RaftServer

extension RequestHandler {
    private static var quotaAttempts: Int { 8 }

    /// Changes a quota, and starts again if another request has changed it meanwhile.
    @discardableResult
    package func changeQuota(
        of holder: Quota.Holder, _ call: Call, _ change: (inout Quota) -> Void
    ) async throws(Problem) -> Quota {
        for _ in 0..<Self.quotaAttempts {
            let state = try await newest()
            let old = state.quota(of: holder, tenant: call.tenant) ?? Quota(of: holder)
            var quota = old
            change(&quota)
            guard quota != old else { return quota }
            let outcome: Outcome
            do throws(RequestError) {
                outcome = try await cluster.propose(
                    state.storing(quota, tenant: call.tenant), tenant: call.tenant, act: call.act(holder.id).redacted)
            } catch {
                throw Problem(write: error)
            }
            guard case .rejected(let rejection) = outcome else { return quota }
            guard case .stale = rejection else { throw refusal(rejection) }
        }
        throw Problem(.wrongState, "other requests keep changing the limits of \(holder); try again")
    }

    /// Gives a key's successor the stricter of both keys' limits, and counts the old key's usage against them.
    package func passQuota(ofKey id: String, to successor: String, _ call: Call) async throws(Problem) {
        let state = cluster.state
        guard let old = state.quota(of: .key(id), tenant: call.tenant) else { return }
        try await changeQuota(of: .key(successor), call) { quota in
            quota.limits = quota.limits.intersection(old.limits)
            quota.predecessors = Set(quota.predecessors + old.predecessors + [id]).subtracting([successor]).sorted()
            guard quota.predecessors.count > Self.idlePredecessors else { return }
            quota.predecessors.removeAll {
                $0 != id && state.used(by: .key($0), tenant: call.tenant, at: clock()).tokens == 0
            }
        }
    }

    /// Above this number, the predecessors without usage in this month are forgotten.
    private static var idlePredecessors: Int { 16 }
}
