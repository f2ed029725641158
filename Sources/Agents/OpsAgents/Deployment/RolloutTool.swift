import AgentRuntime
import AnalysisKit

/// Says for each workload how a new version should take the place of the old one, and writes that down as a runbook.
struct RolloutTool: SourceTool {
    let name: ToolName = "rollout"
    let summary = "Chooses a rollout strategy for each workload by rules, from what the manifests show."

    private static let shownInRunbook = 10

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let (view, lint) = try KubernetesView.read(sources)
        var plans: [(workload: Workload, strategy: RolloutStrategy)] = []
        for workload in view.workloads where !view.isPatch(workload) && Self.isPlainName(workload.object.name) {
            try sources.interrupt.check()
            if let strategy = RolloutStrategy(workload, in: view) { plans.append((workload, strategy)) }
        }
        guard !plans.isEmpty else {
            return Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        }
        var evidence = Evidence(tool: name, headline: "", coverage: lint.coverage)
        evidence.uncheckedParts = lint.uncheckedParts
        let counts = RolloutStrategy.allCases.compactMap { strategy -> String? in
            let count = plans.count { $0.strategy == strategy }
            return count > 0 ? "\(strategy.rawValue) (\(Grouped.count(count)))" : nil
        }
        evidence.headline = "\(Grouped.many(plans.count, "workload")) to update: \(counts.joined(separator: ", "))"
        evidence.tables = [
            EvidenceTable(
                title: "Rollout", columns: [.init("Workload"), .init("Strategy"), .init("Because")],
                rows: plans.map {
                    ["\($0.workload.kind) \($0.workload.object.name)", $0.strategy.rawValue, $0.strategy.reason]
                },
                limit: sources.limits.tableRows)
        ]
        let chapters = plans.prefix(Self.shownInRunbook).map { chapter($0.workload, $0.strategy) }
        evidence.artifacts = [
            Artifact(
                "rollout.md", mediaType: "text/markdown", content: "# Rollout\n\n" + chapters.joined(separator: "\n"))
        ]
        return evidence
    }

    /// Names become a part of commands, so only those that Kubernetes allows may.
    private static func isPlainName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { Ascii.isLetter($0) || Ascii.isDigit($0) || $0 == 45 || $0 == 46 }
    }

    private func chapter(_ workload: Workload, _ strategy: RolloutStrategy) -> String {
        let object = workload.object
        let namespace = object.namespace.flatMap { Self.isPlainName($0) ? " -n \($0)" : nil } ?? ""
        let subject = "\(workload.kind.lowercased())/\(object.name)\(namespace)"
        let steps = strategy.steps.enumerated().map { "\($0 + 1). \($1).\n" }.joined()
        return """
            ## \(workload.kind) \(object.name): \(strategy.rawValue)

            Because \(strategy.reason).

            \(steps)
            Watch with `kubectl rollout status \(subject)`; go back with `kubectl rollout undo \(subject)`.

            """
    }
}
