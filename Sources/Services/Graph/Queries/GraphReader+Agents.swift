import JSON

/// The queries about agents and providers.
extension GraphReader {
    private static let minimumRuns = 3

    private struct Pair: Hashable, Comparable {
        let type: Name
        let agent: String

        init(_ group: RunGroup) { (type, agent) = (group.taskType, group.agent) }

        static func < (left: Pair, right: Pair) -> Bool { (left.type, left.agent) < (right.type, right.agent) }

        func edge(runs: Int64) -> Edge { Edge(NodeID(.taskType, type.text), "RUN_BY", .agent(agent), weight: runs) }
    }

    /// By descending score, then by key.
    private func ranked<Key: Comparable>(_ groups: [Key: [RunGroup]], by score: ([RunGroup]) -> Double)
        -> [(key: Key, value: [RunGroup])]
    {
        groups.map { (entry: $0, score: score($0.value)) }
            .sorted { ($1.score, $0.entry.key) < ($0.score, $1.entry.key) }.map(\.entry)
    }

    func agentPerformance() async throws -> GraphResult {
        var result = try await sampledResult()
        let agents = ranked(Dictionary(grouping: try await runGroups(), by: \.agent)) { Double($0.runs) }
        for (agent, groups) in result.limited(agents, to: request.integer(.limit)) {
            result.add(.agent(agent))
            for provider in Set(groups.compactMap(\.provider)).sorted() {
                let runs = groups.filter { $0.provider == provider }.runs
                result.add(Edge(.agent(agent), "USED", NodeID(.provider, provider), weight: runs))
            }
            result.rows.append([
                .string(agent), .integer(groups.runs), .integer(groups.failures), .decimal(groups.successRate),
                .decimal(groups.quality), .decimal(groups.meanSeconds), .integer(groups.sum(\.tokens)),
                .millionths(groups.sum(\.costMicroUSD)),
            ])
        }
        return result
    }

    func bestAgents() async throws -> GraphResult {
        func score(_ groups: [RunGroup]) -> Double { (groups.successRate + (groups.quality ?? 0)) / 2 }
        var result = try await sampledResult()
        let pairs = Dictionary(grouping: try await runGroups(), by: Pair.init)
        let candidates = ranked(pairs.filter { $0.value.runs >= Self.minimumRuns }, by: score)
        for (pair, groups) in result.limited(candidates, to: request.integer(.limit)) {
            result.add(pair.edge(runs: groups.runs))
            result.rows.append([
                .string(pair.agent), .decimal(score(groups)), .integer(groups.runs), .decimal(groups.successRate),
                .decimal(groups.quality), .decimal(groups.meanSeconds),
            ])
        }
        return result
    }

    func affinity() async throws -> GraphResult {
        var result = try await sampledResult()
        let all = try await runGroups()
        let runsByType = Dictionary(grouping: all, by: \.taskType).mapValues(\.runs)
        let pairs = ranked(Dictionary(grouping: all, by: Pair.init)) { Double($0.runs) }
        for (pair, groups) in result.limited(pairs, to: request.integer(.limit)) {
            result.add(pair.edge(runs: groups.runs))
            result.rows.append([
                .string(pair.type.text), .string(pair.agent), .integer(groups.runs),
                .decimal(runsByType[pair.type].map { Double(groups.runs) / Double($0) }), .decimal(groups.successRate),
                .decimal(groups.quality),
            ])
        }
        return result
    }

    func blastRadius() async throws -> GraphResult {
        let provider = request.text(.provider)
        var result = try await sampledResult()
        let all = try await runGroups()
        let (own, byPair) = (all.filter { $0.provider == provider }, Dictionary(grouping: all, by: Pair.init))
        let runsByAgent = Dictionary(grouping: own, by: \.agent).mapValues(\.runs)
        let pairs = ranked(Dictionary(grouping: own, by: Pair.init)) { Double($0.runs) }
        for (pair, groups) in result.limited(pairs, to: request.integer(.limit)) {
            let anyProvider = byPair[pair] ?? []
            result.add(pair.edge(runs: groups.runs))
            result.add(Edge(.agent(pair.agent), "USED", NodeID(.provider, provider), weight: runsByAgent[pair.agent]))
            result.rows.append([
                .string(pair.agent), .string(pair.type.text), .integer(groups.runs), .integer(groups.failures),
                .decimal(Double(groups.runs) / Double(anyProvider.runs)),
                .texts(Set(anyProvider.compactMap(\.provider)).subtracting([provider]).sorted()),
            ])
        }
        result.summary += [
            ("agents", .count(runsByAgent.count)), ("task_types", .count(Set(own.map(\.taskType)).count)),
            ("runs", .integer(own.runs)),
        ]
        return result
    }

    func collaboration() async throws -> GraphResult {
        var result = try await sampledResult()
        var shared: [String: [String: Int64]] = [:]
        for (first, second, tasks) in try await sharedTasks() { shared[first, default: [:]][second] = tasks }
        let agents = shared.keys.sorted()
        let places = Dictionary(uniqueKeysWithValues: zip(agents, 0...))
        let network = Network(
            links: agents.map { agent in
                (shared[agent] ?? [:]).filter { $0.key != agent }.sorted { $0.key < $1.key }
                    .compactMap { other, tasks in places[other].map { Network.Link(node: $0, weight: tasks) } }
            })
        let (ranks, communities) = (network.pageRanks().map { ($0 * 1e6).rounded() / 1e6 }, network.communities())
        let order = agents.indices.sorted { (ranks[$1], $0) < (ranks[$0], $1) }
        let shown = result.limited(order, to: request.integer(.limit))
        let isShown = Set(shown)
        for place in shown { result.add(.agent(agents[place])) }
        for place in shown {
            let (agent, links) = (agents[place], network.links[place])
            for link in links where link.node > place && isShown.contains(link.node) {
                result.add(Edge(.agent(agent), "WORKED_WITH", .agent(agents[link.node]), weight: link.weight))
            }
            result.rows.append([
                .string(agent), .number(ranks[place]), .count(communities[place] + 1),
                .integer(shared[agent]?[agent] ?? 0), .texts(links.map { agents[$0.node] }),
            ])
        }
        result.summary += [("agents", .count(agents.count)), ("communities", .count(Set(communities).count))]
        return result
    }
}
