package import Access
package import ClusterState
import HTTPTypes
package import Telemetry

/// Asks the operator's policy about what the roles have allowed. It can take away, and never give.
package struct PolicyGate: Sendable {
    package let agent: PolicyAgent
    package let decisions: CounterFamily

    /// Those of the permissions that the caller has, and the policy leaves.
    package func permissions(
        _ permissions: [Permission], leftTo principal: Principal, on id: String? = nil,
        in context: PolicyQuestion.Context
    ) async throws(Problem) -> [Permission] {
        let held = permissions.filter { principal.may($0) }
        let answers = try await answers(
            to: held.map { PolicyQuestion(whether: principal, may: $0, toResource: id, in: context) })
        return zip(held, answers).compactMap { $1 ? $0 : nil }
    }

    /// In the order of the questions.
    package func answers(to questions: [PolicyQuestion]) async throws(Problem) -> [Bool] {
        do throws(PolicyAgent.Unavailable) {
            let answers = try await agent.decisions(on: questions)
            count(answers)
            return answers
        } catch {
            count(nil)
            throw Problem(.policyUnavailable)
        }
    }

    /// - Parameter answers: nil if the policy agent was unavailable.
    package func count(_ answers: [Bool]?) {
        guard let answers else { return decisions.with("unavailable").increment() }
        let allowed = answers.count(where: { $0 })
        decisions.with("allowed").increment(by: allowed)
        decisions.with("denied").increment(by: answers.count - allowed)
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

    /// Whether the caller may also do this with the task in the path, or still may during a long response.
    package func allows(_ permission: Permission, onTaskOf object: Ownership, _ call: Call) async -> Bool {
        guard call.caller.may(permission) else { return false }
        let request = ObjectAuthorizer.Request(permission, on: call.parameters.first, of: object, in: call.policyContext)
        return (try? await context.objects.decide([request], for: call.caller)) == [.allowed]
    }

    /// - Parameter missing: the problem for an object of another team.
    package func require(_ request: ObjectAuthorizer.Request, _ call: Call, named kind: String = "task", missing: Problem) async throws(Problem) {
        switch try await context.objects.decisions(on: [request], for: call.caller)[0] {
        case .allowed: return
        case .hidden: throw missing
        case .notOwner: throw Problem(.forbidden, "the \(kind) belongs to another user")
        case .deniedByPolicy: throw Problem(.forbidden, "denied by the cluster's policy")
        }
    }
}

extension ObjectAuthorizer {
    package func decisions(on requests: [Request], for caller: Principal) async throws(Problem) -> [Decision] {
        do throws(PolicyAgent.Unavailable) {
            return try await decide(requests, for: caller)
        } catch {
            throw Problem(.policyUnavailable)
        }
    }
}

extension Call {
    package var policyContext: PolicyQuestion.Context {
        .init(address: origin.address, method: head.method.rawValue, path: path)
    }
}
