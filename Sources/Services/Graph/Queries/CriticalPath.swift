enum CriticalPath {
    /// The chain of dependencies with the greatest total duration, from its first task to `root`. Among equals, the
    /// chain with more tasks wins, and then the earlier dependency.
    ///
    /// - Parameter dependencies: those without an entry of their own, and those that would close a cycle, are ignored.
    static func tasks(to root: String, durations: [String: Int64], dependencies: [String: [String]]) -> [String] {
        var chains: [String: (duration: Double, length: Int, previous: String?)] = [:]
        var entered: Set<String> = []
        var stack = [(task: root, isExpanded: false)]
        while let (task, isExpanded) = stack.popLast() {
            guard let before = dependencies[task] else { continue }
            if isExpanded {
                var best: (duration: Double, length: Int, previous: String?) = (0, 0, nil)
                for other in before {
                    guard let chain = chains[other], (chain.duration, chain.length) > (best.duration, best.length)
                    else { continue }
                    best = (chain.duration, chain.length, other)
                }
                chains[task] = (best.duration + Double(durations[task] ?? 0), best.length + 1, best.previous)
            } else if entered.insert(task).inserted {
                stack += [(task, true)] + before.map { ($0, false) }
            }
        }
        return sequence(first: root) { chains[$0]?.previous }.reversed()
    }
}
