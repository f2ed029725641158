import JSON

extension GraphReader {
    /// A breadth-first search that ignores the direction of edges.
    func shortestPath() async throws -> GraphResult {
        let ends = [try await task(.taskID), try await task(.otherTaskID)]
        let (start, goal) = (NodeID.task(ends[0].id), NodeID.task(ends[1].id))
        var result = request.usesWindow ? try await sampledResult() : GraphResult()
        let loaded = request.usesWindow ? Self.edgesByNode(of: try await sampleTasks() + ends) : nil

        var arrivals: [NodeID: (previous: NodeID, edge: Edge)] = [:]
        var (frontier, depth) = ([start], 0)
        while start != goal, arrivals[goal] == nil, !frontier.isEmpty {
            let edges = if let loaded { loaded } else { try await dependencyEdges(of: frontier, &result) }
            var found: [NodeID: (previous: NodeID, edge: Edge)] = [:]
            for node in frontier {
                for edge in edges[node] ?? [] {
                    let next = edge.from == node ? edge.to : edge.from
                    if next != start, arrivals[next] == nil, found[next] == nil { found[next] = (node, edge) }
                }
            }
            depth += 1
            let isTooLarge = loaded == nil && arrivals.count >= request.integer(.maxTasks)
            if !found.isEmpty, depth > request.integer(.depth) || isTooLarge {
                result.isTruncated = true
                break
            }
            arrivals.merge(found) { $1 }
            frontier = found.keys.sorted()
        }

        var path = start == goal || arrivals[goal] != nil ? [goal] : []
        while let previous = path.last.flatMap({ arrivals[$0]?.previous }) { path.append(previous) }
        let tasks = try await tasks(path.filter { $0.kind == .task }.map(\.name.text))
        for (position, node) in path.reversed().enumerated() {
            let (task, edge) = (node.kind == .task ? tasks[node.name.text] : nil, arrivals[node]?.edge)
            result.add(node, label: task?.title, status: task?.status)
            if let edge { result.add(edge) }
            result.rows.append([
                .count(position), .string(node.kind.rawValue), .string(node.name.text),
                .string(task?.title ?? node.name.text), .text(edge?.type),
            ])
        }
        result.summary.append(("length", path.isEmpty ? .null : .count(path.count - 1)))
        return result
    }

    private func dependencyEdges(of tasks: [NodeID], _ result: inout GraphResult) async throws -> [NodeID: [Edge]] {
        var edges: [NodeID: [Edge]] = [:]
        for upstream in [true, false] {
            let step = try await neighbours(of: tasks.map(\.name.text), upstream: upstream)
            if step.isTruncated { result.isTruncated = true }
            for (task, neighbour) in step.pairs {
                let edge = upstream ? Edge(task, dependsOn: neighbour) : Edge(neighbour, dependsOn: task)
                edges[.task(task), default: []].append(edge)
            }
        }
        return edges
    }

    private static func edgesByNode(of tasks: [TaskSummary]) -> [NodeID: [Edge]] {
        let ids = Set(tasks.map(\.id))
        var byNode: [NodeID: [Edge]] = [:]
        for task in tasks.sorted(by: { $0.id < $1.id }) {
            let node = NodeID.task(task.id)
            var edges = task.dependencies.filter(ids.contains).map { Edge(task.id, dependsOn: $0) }
            edges += task.agents.map { Edge(node, "ASSIGNED_TO", .agent($0)) }
            edges.append(Edge(NodeID(.user, task.creator), "CREATED", node))
            if let target = task.target { edges.append(Edge(node, "TARGETS", NodeID(.target, target))) }
            for edge in edges {
                byNode[edge.from, default: []].append(edge)
                byNode[edge.to, default: []].append(edge)
            }
        }
        return byNode
    }
}
