package import Access
package import ClusterState

/// The tasks that one reader may see, for what shows many of them: lists, channels and notifications.
package struct TaskVisibility: Sendable {
    private let objects: ObjectAuthorizer
    private let reader: Principal
    private let address: String

    /// Nil if the reader sees all tasks.
    package init?(_ objects: ObjectAuthorizer, for reader: Principal, at address: String) {
        guard objects.restricts(reader) else { return nil }
        self.objects = objects
        self.reader = reader
        self.address = address
    }

    /// Nil if the policy must be queried first. Does not wait.
    /// - Parameter grace: how much longer than usual its last decision counts.
    package func shows(tasksOf object: Ownership, grace: Duration = .zero) -> Bool? {
        objects.allows(.readingTask(of: object, from: address), for: reader, grace: grace)
    }

    /// The elements about tasks that the reader may see.
    package func shown<Element>(
        _ elements: [Element], of object: (Element) -> Ownership
    ) async throws(Problem) -> [Element] {
        let requests = elements.map { ObjectAuthorizer.Request.readingTask(of: object($0), from: address) }
        return zip(elements, try await objects.decisions(on: requests, for: reader)).compactMap { $1 == .allowed ? $0 : nil }
    }

    /// The creators whose tasks the policy hides in every team. A query also needs the reader's scope.
    package func hidden(among creators: [String]) async throws(Problem) -> [String] {
        var unscoped = reader
        unscoped.scope = nil
        let requests = creators.map { ObjectAuthorizer.Request.readingTask(of: Ownership(owner: $0), from: address) }
        return zip(creators, try await objects.decisions(on: requests, for: unscoped)).compactMap { $1 == .allowed ? nil : $0 }
    }
}
