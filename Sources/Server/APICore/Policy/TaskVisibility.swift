package import Access

/// Whose tasks the policy lets somebody read, for what shows many: lists, channels, notifications. It is asked once for
/// each who has made some, and its answer holds for all of them.
package struct TaskVisibility: Sendable {
    private let policy: PolicyGate
    /// About everybody's.
    private let general: PolicyQuestion

    /// - Parameter address: the reader's.
    package init(_ policy: PolicyGate, for reader: Principal, at address: String) {
        self.policy = policy
        general = PolicyQuestion(
            whether: reader, may: .readTasks, in: .init(address: address, method: "GET", path: "/api/v1/tasks"))
    }

    /// Nil if the policy must be asked first. Does not wait.
    /// - Parameter grace: for how much longer than usual its last word counts.
    package func shows(tasksOf creator: String, grace: Duration = .zero) -> Bool? {
        policy.agent.known(question(about: creator), grace: grace)
    }

    /// Those elements that are, or tell, of tasks that the reader may read.
    package func shown<Element>(
        _ elements: [Element], madeBy creator: (Element) -> String
    ) async throws(Problem) -> [Element] {
        let answers = try await policy.answers(to: elements.map { question(about: creator($0)) })
        return zip(elements, answers).compactMap { $1 ? $0 : nil }
    }

    /// Those whose tasks the reader may not read.
    package func hidden(among creators: [String]) async throws(Problem) -> [String] {
        let answers = try await policy.answers(to: creators.map { question(about: $0) })
        return zip(creators, answers).compactMap { $1 ? nil : $0 }
    }

    private func question(about creator: String) -> PolicyQuestion {
        var question = general
        question.resource.owner = creator
        return question
    }
}
