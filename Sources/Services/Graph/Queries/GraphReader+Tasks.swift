import JSON
import Telemetry

/// The queries about one task.
extension GraphReader {
    private struct Reached {
        let id: String
        let depth: Int
    }

    /// Breadth-first, without the root.
    private func walk(from root: String, upstream: Bool, limit: Int, _ result: inout GraphResult) async throws
        -> [Reached]
    {
        var (reached, seen, frontier): ([Reached], Set<String>, [String]) = ([], [root], [root])
        for depth in 1... {
            let step = try await neighbours(of: frontier, upstream: upstream)
            let found = step.pairs.map(\.neighbour).filter { seen.insert($0).inserted }
            frontier = Array(result.limited(found, to: depth > request.integer(.depth) ? 0 : limit - reached.count))
            if step.isTruncated { result.isTruncated = true }
            if frontier.isEmpty { break }
            reached += frontier.map { Reached(id: $0, depth: depth) }
        }
        return reached
    }

    func dependencies() async throws -> GraphResult {
        let (root, limit, direction) = (try await task(.taskID), request.integer(.limit), request.text(.direction))
        var result = GraphResult()
        var entries = [(relation: "self", task: Reached(id: root.id, depth: 0))]
        for (relation, upstream) in [("upstream", true), ("downstream", false)]
        where ["both", relation].contains(direction) {
            let reached = try await walk(from: root.id, upstream: upstream, limit: limit, &result)
            entries += reached.map { (relation, $0) }
        }
        // The nearest tasks of both directions fill the table.
        let shown = result.limited(entries.sorted { $0.task.depth < $1.task.depth }, to: limit)
        let tasks = try await tasks(Array(Set(shown.map(\.task.id))))
        var edges: [Edge] = []
        for (relation, reached) in shown {
            guard let task = tasks[reached.id] else { continue }
            let dependencies = task.dependencies.filter { tasks[$0] != nil }
            result.add(task)
            edges += dependencies.map { Edge(task.id, dependsOn: $0) }
            result.rows.append([
                .string(task.id), .string(task.title), .string(relation), .count(reached.depth), .string(task.status),
                .seconds(task.milliseconds), .texts(dependencies),
            ])
        }
        for edge in edges { result.add(edge) }
        return result
    }

    func criticalPath() async throws -> GraphResult {
        let root = try await task(.taskID)
        var result = GraphResult()
        let reached = try await walk(from: root.id, upstream: true, limit: request.integer(.maxTasks) - 1, &result)
        let tasks = try await tasks([root.id] + reached.map(\.id))
        let path = CriticalPath.tasks(
            to: root.id, durations: tasks.mapValues { $0.milliseconds ?? 0 },
            dependencies: tasks.mapValues(\.dependencies)
        ).compactMap { tasks[$0] }
        var total: Int64 = 0
        for task in path {
            total = Int64(clamping: Int128(total) + Int128(task.milliseconds ?? 0))
            result.add(task)
            result.rows.append([
                .string(task.id), .string(task.title), .string(task.status), .seconds(task.milliseconds),
                .seconds(total),
            ])
        }
        for (before, after) in zip(path, path.dropFirst()) { result.add(Edge(after.id, dependsOn: before.id)) }
        result.summary = [("tasks_examined", .count(tasks.count)), ("duration_seconds", .seconds(total))]
        return result
    }

    func executionPath() async throws -> GraphResult {
        let (task, limit) = (try await task(.taskID), request.integer(.limit))
        var result = GraphResult()
        result.add(task)
        for run in result.limited(try await runs(of: task, limit: limit + 1), to: limit) {
            result.add(Edge(.agent(run.agent), "EXECUTED", .task(task.id)))
            if let provider = run.provider { result.add(Edge(.agent(run.agent), "USED", NodeID(.provider, provider))) }
            result.rows.append([
                .string(run.stepID), .integer(run.attempt), .string(run.agent), .string(run.status),
                .text(run.provider), .text(run.startedAt.map { WallTime(microsecondsSince1970: $0).rfc3339 }),
                .seconds(run.completedAt == nil ? nil : run.milliseconds), .millionths(run.qualityPpm),
                .integer(run.tokens), .millionths(run.costMicroUSD),
            ])
        }
        return result
    }

    func similarTasks() async throws -> GraphResult {
        let (root, limit) = (try await task(.taskID), request.integer(.limit))
        var result = try await sampledResult()
        let matches = result.limited(try await matches(of: root, limit: limit + 1), to: limit)
        let tasks = try await tasks(matches.map(\.id))
        let fullPoints = Double((root.target == nil ? 0 : 4) + 2 + root.agents.count)
        result.add(root)
        for match in matches {
            guard let task = tasks[match.id] else { continue }
            result.add(task)
            result.add(Edge(.task(root.id), "SIMILAR_TO", .task(task.id), weight: match.points))
            result.rows.append([
                .string(task.id), .string(task.title), .string(task.status),
                .decimal(Double(match.points) / fullPoints),
                .bool(root.target != nil && root.target.map { Name($0) } == task.target.map { Name($0) }),
                .bool(Name(root.type) == Name(task.type)), .texts(task.agents.filter(root.agents.contains)),
            ])
        }
        return result
    }
}
