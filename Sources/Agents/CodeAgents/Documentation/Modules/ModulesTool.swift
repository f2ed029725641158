import AgentRuntime
import AnalysisKit

/// Draws which modules of a project import which others.
struct ModulesTool: SourceTool {
    let name: ToolName = "modules"
    let summary = "Draws the modules of a project and their imports, as a Mermaid diagram."

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        var drawn: [(language: Language, graph: ModuleGraph)] = []
        for language in ModuleReader.languages {
            try sources.interrupt.check()
            let reader = ModuleReader(language: language, tree: sources.files)
            guard reader.files.count <= sources.limits.code.diagramFiles else {
                evidence.uncheckedParts.append(
                    "imports between \(Grouped.count(reader.files.count)) \(language.rawValue) files (too many for a diagram)"
                )
                continue
            }
            var modules: [SourceModule] = []
            for file in reader.files {
                try sources.interrupt.check()
                if let module = reader.module(file) { modules.append(module) }
            }
            let graph = ModuleGraph(modules)
            if !graph.edges.isEmpty { drawn.append((language, graph)) }
        }
        let diagram = Self.diagram(drawn)
        guard !drawn.isEmpty, diagram.utf8.count <= sources.limits.code.diagramBytes else {
            if !drawn.isEmpty { evidence.notes = ["There are too many imports between the modules for one diagram."] }
            return evidence
        }
        evidence.coverage = sources.tree.coverage
        evidence.artifacts = [Artifact("modules.mmd", mediaType: "text/vnd.mermaid", content: diagram)]
        let counts = drawn.reduce((0, 0)) { ($0.0 + $1.graph.nodes.count, $0.1 + $1.graph.edges.count) }
        let circular = drawn.flatMap { part in part.graph.circular.map { part.graph.nodes[$0].name } }
        evidence.headline =
            "\(Grouped.many(counts.0, "module")) with \(Grouped.many(counts.1, "import")) between them"
            + (circular.isEmpty ? ", no import cycles" : "; in an import cycle: \(circular.joined(separator: ", "))")
        evidence.tables = [table(drawn, limit: sources.limits.tableRows)]
        return evidence
    }

    private func table(_ drawn: [(language: Language, graph: ModuleGraph)], limit: Int) -> EvidenceTable {
        let rows = drawn.flatMap { part in
            part.graph.nodes.enumerated().map { place, node in
                (
                    node: node, imports: part.graph.edges.count { $0.from == place },
                    importers: part.graph.edges.count { $0.to == place }
                )
            }
        }.sorted { ($1.importers, $0.node.name) < ($0.importers, $1.node.name) }
        return EvidenceTable(
            title: "Modules, the most imported first",
            columns: [
                .init("Module"), .init("Files", isNumber: true), .init("Imports", isNumber: true),
                .init("Imported by", isNumber: true),
            ],
            rows: rows.map {
                [$0.node.name, Grouped.count($0.node.files), Grouped.count($0.imports), Grouped.count($0.importers)]
            }, limit: limit)
    }

    /// A flowchart; languages that do not import each other stand in boxes of their own.
    static func diagram(_ drawn: [(language: Language, graph: ModuleGraph)]) -> String {
        var lines = ["flowchart TD"]
        for (place, part) in drawn.enumerated() {
            let mark = String(UnicodeScalar(UInt8(97 + place)))
            var inner = part.graph.nodes.enumerated().map { "\(mark)\($0)[\"\(label($1.name))\"]" }
            inner += part.graph.edges.map { "\(mark)\($0.from) --> \(mark)\($0.to)" }
            guard drawn.count > 1 else { return (lines + inner.map { "    \($0)" }).joined(separator: "\n") + "\n" }
            lines.append("    subgraph \(mark)[\"\(part.language.rawValue)\"]")
            lines += inner.map { "        \($0)" } + ["    end"]
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Inside quotes Mermaid reads `#quot;` and the like as signs.
    private static func label(_ name: String) -> String {
        name.replacing("#", with: "#35;").replacing("\"", with: "#quot;").replacing("<", with: "#lt;")
    }
}
