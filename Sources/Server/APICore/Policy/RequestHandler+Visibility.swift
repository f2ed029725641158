package import Access
import ClusterState
import Orchestration

// A list shows nothing that the policy keeps its caller from. Of tasks that depends on who has made them.
extension RequestHandler {
    /// Nil if the caller sees all tasks.
    package func visibility(for call: Call) -> TaskVisibility? {
        TaskVisibility(context.objects, for: call.caller, at: call.origin.address)
    }

    /// Those users whose tasks the policy hides from the caller. Of very many users some are not asked about: what they
    /// have made is hidden where it shows.
    package func hiddenCreators(_ visibility: TaskVisibility, _ call: Call) async throws(Problem) -> [String] {
        guard policy != nil else { return [] }
        let names = cluster.state.userNames(tenant: call.caller.tenant).prefix(limits.policyUsers)
        return try await visibility.hidden(among: Array(names))
    }

    /// The elements of a list of anything but tasks that the caller may read.
    /// - Parameter resource: what is asked about an element: its id, if it can be read by itself, and its owner.
    package func readable<Element>(
        _ elements: some Sequence<Element>, by permission: Permission, _ call: Call,
        as resource: (Element) -> (id: String?, owner: String?)
    ) async throws(Problem) -> [Element] {
        let elements = Array(elements)
        guard let policy, !permission.isAdministrative || call.caller.credential != .operatorKey else {
            return elements
        }
        let questions = elements.map { element in
            let (id, owner) = resource(element)
            var context = call.policyContext
            // As if it was read by itself.
            if let id { context.path += "/\(id)" }
            return PolicyQuestion(whether: call.caller, may: permission, toResource: id, of: owner, in: context)
        }
        let answers = try await policy.answers(to: questions)
        return zip(elements, answers).compactMap { $1 ? $0 : nil }
    }
}
