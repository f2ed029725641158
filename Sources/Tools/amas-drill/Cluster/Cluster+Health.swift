/// Each wait throws `DrillError.timedOut`, or `CancellationError`.
extension Cluster {
    /// Of the nodes that answer.
    func views() async -> [ClusterView] {
        await withTaskGroup(of: ClusterView?.self) { group in
            for node in nodes {
                group.addTask { await self.endpoint(of: node).get("/api/v1/cluster", as: ClusterView.self) }
            }
            return await group.reduce(into: []) { views, view in if let view { views.append(view) } }
        }
    }

    /// Waits for a leader that a majority names, itself included.
    func leader() async throws -> Node {
        try await value(of: "a leader") {
            let views = await views()
            return nodes.first { node in
                let supporters = views.filter { $0.leader == "\(node)" }.map(\.node)
                return supporters.count > nodes.count / 2 && supporters.contains("\(node)")
            }
        }
    }

    /// Waits until every node is healthy and all follow one leader.
    /// - Returns: what one of them says then.
    @discardableResult
    func waitUntilHealthy(within limit: Duration) async throws -> ClusterView {
        try await value(of: "all nodes to be healthy", within: limit) {
            let views = await views()
            return views.count(where: \.isHealthy) == nodes.count && Set(views.map(\.term)).count == 1
                ? views.first : nil
        }
    }

    /// Waits until all work is done and written, and every node stands at the same entry.
    /// - Returns: what each says then.
    func waitUntilIdle(within limit: Duration) async throws -> [ClusterView] {
        try await value(of: "all tasks to finish and reach PostgreSQL", within: limit) {
            let views = await views()
            return views.count(where: \.isIdle) == nodes.count && Set(views.map(\.indices.applied)).count == 1
                ? views : nil
        }
    }
}
