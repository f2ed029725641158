import AgentRuntime
import AnalysisKit

/// Writes down what a project offers to others: its public declarations with their first sentence.
struct OutlineTool: SourceTool {
    let name: ToolName = "outline"
    let summary = "Writes an outline of the public interface, in Markdown."

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        var parts: [String: [PublicSymbol]] = [:]
        var count = 0
        let scope = ReviewScope(sources.tree)
        for file in sources.files where PublicSymbolFinder.covers(file.language) && scope.isReviewed(file) {
            try sources.interrupt.check()
            guard count < sources.limits.code.outlineSymbols else {
                evidence.notes = ["The outline was chosen from the first \(Grouped.many(count, "public symbol"))."]
                break
            }
            let symbols = PublicSymbolFinder.symbols(in: file).filter { !$0.traits.contains(.inherited) }
            guard !symbols.isEmpty else { continue }
            count += symbols.count
            parts[SourceArea.name(of: file), default: []] += symbols
        }
        guard !parts.isEmpty else { return evidence }
        let outline = Outline(
            title: sources.tree.name == "." ? "this project" : sources.tree.name,
            parts: parts.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }.map {
                Outline.Part(name: $0.key, symbols: $0.value)
            })
        evidence.coverage = sources.tree.coverage
        evidence.artifacts = [
            Artifact(
                "api-outline.md", mediaType: "text/markdown",
                content: outline.markdown(limit: sources.limits.code.outlineBytes))
        ]
        evidence.headline = "outline of \(Grouped.many(parts.count, "part")) written"
        return evidence
    }
}
