import Access
import HTTPTypes
import Telemetry

/// Asks the operator's policy about what the roles have allowed. It can take away, and never give.
struct PolicyGate: Sendable {
    let agent: PolicyAgent
    let decisions: CounterFamily

    /// Those of the permissions that the caller has, and the policy leaves.
    func permissions(
        _ permissions: [Permission], leftTo principal: Principal, on id: String? = nil, of owner: String? = nil,
        in context: PolicyQuestion.Context
    ) async throws(Problem) -> [Permission] {
        let held = permissions.filter { principal.may($0) }
        let answers = try await answers(
            to: held.map { PolicyQuestion(whether: principal, may: $0, toResource: id, of: owner, in: context) })
        return zip(held, answers).compactMap { $1 ? $0 : nil }
    }

    /// In the order of the questions.
    func answers(to questions: [PolicyQuestion]) async throws(Problem) -> [Bool] {
        do throws(PolicyAgent.Unavailable) {
            let answers = try await agent.decisions(on: questions)
            let allowed = answers.count(where: { $0 })
            decisions.with("allowed").increment(by: allowed)
            decisions.with("denied").increment(by: answers.count - allowed)
            return answers
        } catch {
            decisions.with("unavailable").increment()
            throw Problem(.policyUnavailable)
        }
    }
}

extension Handlers {
    /// Has the policy, if there is one, judge each request that the roles have allowed. Probes do without it, and so
    /// does whoever administers the cluster with the operator's key: both must work when the policy does not.
    func consented(_ route: Route) -> Route {
        guard let policy, !route.isProbe, !route.access.permissions.isEmpty else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            if !route.isAdministrative || call.caller.credential != .operatorKey {
                let owner = try await route.isAboutTask ? creator(of: key(call)) : nil
                let left = try await policy.permissions(
                    route.access.permissions, leftTo: call.caller, on: call.parameters.first, of: owner,
                    in: call.policyContext)
                if left.isEmpty { throw Problem(.forbidden, "denied by the cluster's policy") }
            }
            return try await route.handler(call)
        }
        return result
    }

    /// Whether the policy still allows what it allowed when the request came, for an answer that outlasts its word.
    func isStillConsented(_ call: Call, to permission: Permission, taskOf creator: String) async -> Bool {
        guard let policy else { return true }
        let left = try? await policy.permissions(
            [permission], leftTo: call.caller, on: call.parameters.first, of: creator, in: call.policyContext)
        return left == [permission]
    }
}

extension Call {
    var policyContext: PolicyQuestion.Context {
        .init(address: origin.address, method: head.method.rawValue, path: path)
    }
}
