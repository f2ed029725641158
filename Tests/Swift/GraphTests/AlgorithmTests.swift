import Testing

@testable import Graph

@Suite("Graph algorithms")
struct AlgorithmTests {
    private func network(nodes: Int, _ edges: [(Int, Int, Int64)]) -> Network {
        var links = [[Network.Link]](repeating: [], count: nodes)
        for (first, second, weight) in edges {
            links[first].append(Network.Link(node: second, weight: weight))
            links[second].append(Network.Link(node: first, weight: weight))
        }
        return Network(links: links)
    }

    @Test("PageRank of a weighted star matches its closed form")
    func pageRank() {
        let ranks = network(nodes: 3, [(0, 1, 3), (0, 2, 1)]).pageRanks()
        // centre = 0.05 + 0.85 * (1 - centre)
        let centre = 0.9 / 1.85
        for (rank, expected) in zip(ranks, [centre, 0.05 + 0.85 * 0.75 * centre, 0.05 + 0.85 * 0.25 * centre]) {
            #expect(abs(rank - expected) < 1e-6)
        }
        #expect(abs(network(nodes: 3, [(0, 1, 1)]).pageRanks().reduce(0, +) - 1) < 1e-9)
        #expect(network(nodes: 0, []).pageRanks().isEmpty)
    }

    @Test("triangles that one edge joins are separate communities")
    func communities() {
        let edges: [(Int, Int, Int64)] = [(0, 1, 1), (1, 2, 1), (0, 2, 1), (3, 4, 1), (4, 5, 1), (3, 5, 1), (2, 3, 1)]
        #expect(network(nodes: 7, edges).communities() == [0, 0, 0, 1, 1, 1, 2])
        #expect(network(nodes: 0, []).communities().isEmpty)
    }

    @Test("the critical path handles exponentially many paths, and cycles")
    func criticalPath() {
        var (dependencies, durations): ([String: [String]], [String: Int64]) = ([:], [:])
        for layer in 0..<5_000 {
            for side in ["a", "b"] { dependencies["\(side)\(layer)"] = ["a\(layer - 1)", "b\(layer - 1)"] }
            durations["b\(layer)"] = 1
        }
        let path = CriticalPath.tasks(to: "b4999", durations: durations, dependencies: dependencies)
        #expect(path == (0..<5_000).map { "b\($0)" })
        #expect(CriticalPath.tasks(to: "a", durations: [:], dependencies: ["a": ["b"], "b": ["a"]]) == ["b", "a"])
    }
}
