package import Access
import HTTPTypes
package import Telemetry

/// Asks the operator's policy about what the roles have allowed. It can take away, and never give.
package struct PolicyGate: Sendable {
    package let agent: PolicyAgent
    package let decisions: CounterFamily

    /// Those of the permissions that the caller has, and the policy leaves.
    package func permissions(
        _ permissions: [Permission], leftTo principal: Principal, on id: String? = nil, of owner: String? = nil,
        in context: PolicyQuestion.Context
    ) async throws(Problem) -> [Permission] {
        let held = permissions.filter { principal.may($0) }
        let answers = try await answers(
            to: held.map { PolicyQuestion(whether: principal, may: $0, toResource: id, of: owner, in: context) })
        return zip(held, answers).compactMap { $1 ? $0 : nil }
    }

    /// In the order of the questions.
    package func answers(to questions: [PolicyQuestion]) async throws(Problem) -> [Bool] {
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

extension RequestHandler {
    /// For a permission that only some requests need.
    package func require(_ permission: Permission, on id: String? = nil, for field: String, _ call: Call) async throws(Problem)
    {
        let held: [Permission] =
            try await policy?.permissions([permission], leftTo: call.caller, on: id, in: call.policyContext)
            ?? (call.caller.may(permission) ? [permission] : [])
        guard !held.isEmpty else {
            throw Problem(.forbidden, "\(field): permission \(permission.rawValue) is required")
        }
    }

    /// Whether the policy still allows what it allowed when the request came, for an answer that outlasts its word.
    package func isStillConsented(_ call: Call, to permission: Permission, taskOf creator: String) async -> Bool {
        guard let policy else { return true }
        let left = try? await policy.permissions(
            [permission], leftTo: call.caller, on: call.parameters.first, of: creator, in: call.policyContext)
        return left == [permission]
    }
}

extension Call {
    package var policyContext: PolicyQuestion.Context {
        .init(address: origin.address, method: head.method.rawValue, path: path)
    }
}
