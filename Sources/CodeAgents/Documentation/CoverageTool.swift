import AgentRuntime
import AnalysisKit

/// How many public declarations a reader finds explained, and which are not, or no longer.
struct CoverageTool: SourceTool {
    let name: ToolName = "coverage"
    let summary =
        "Counts the public symbols with a doc comment, and lists those without, or with one that is out of date."

    private static let missing = Rule(
        id: "documentation.missing", severity: .low, certainty: .measured, title: "has no documentation",
        description: "Users must read the implementation to learn what it does and guarantees.",
        remediation: "Write one sentence for each public type and function: what it does, what it throws, its units.")
    private static let unknownParameter = Rule(
        id: "documentation.unknown-parameter", severity: .medium, certainty: .measured,
        title: "documents a parameter that no longer exists",
        description: "The comment was written for another signature, so the rest of it may be wrong as well.",
        remediation: "Bring the comments of changed functions up to date.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        var found: [(file: SourceFile, symbols: [PublicSymbol])] = []
        for file in sources.files where PublicSymbolFinder.covers(file.language) {
            try sources.interrupt.check()
            found.append((file, PublicSymbolFinder.symbols(in: file)))
        }
        // What a type explains need not be explained again by those who take it over.
        let heritage = Heritage(found.flatMap(\.symbols))
        var findings: [Finding] = []
        var areas: [String: Area] = [:]
        var all = Area()
        for (file, symbols) in found {
            try sources.interrupt.check()
            for var symbol in symbols {
                if symbol.documentation == nil, heritage.explains(symbol) { symbol.traits.insert(.inherited) }
                findings += self.findings(symbol, in: file, sources.limits)
                // Nobody writes documentation twice.
                guard symbol.kind != .initialiser, !symbol.traits.contains(.inherited) else { continue }
                all.count(symbol)
                areas[SourceArea.name(of: file), default: Area()].count(symbol)
            }
        }
        guard all.symbols > 0 else {
            if !sources.files.contains(where: { PublicSymbolFinder.covers($0.language) }) {
                evidence.coverage = Coverage(examined: 0, seen: 0)
            } else {
                evidence.headline = "no public symbol in these sources"
            }
            return evidence
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.headline = "\(all.percent) % of \(Grouped.many(all.symbols, "public symbol")) are documented"
        evidence.metrics = [
            Metric("public_symbols", "public symbols", Double(all.symbols)),
            Metric("documented_symbols", "documented symbols", Double(all.documented)),
            Metric("documentation_coverage", "documentation coverage", all.share * 100, unit: .percent),
        ]
        let rows = areas.sorted { ($0.value.share, $0.key) < ($1.value.share, $1.key) }.map { name, area in
            [name, Grouped.count(area.symbols), Grouped.count(area.documented), "\(area.percent) %"]
        }
        evidence.tables = [
            EvidenceTable(
                title: "Documentation of public symbols, lowest coverage first",
                columns: [
                    .init("Part"), .init("Public", isNumber: true), .init("Documented", isNumber: true),
                    .init("Share", isNumber: true),
                ], rows: rows, limit: sources.limits.tableRows)
        ]
        return evidence
    }

    private struct Area {
        var symbols = 0
        var documented = 0

        var share: Double { Double(documented) / Double(max(1, symbols)) }
        /// Rounded down: only all is 100.
        var percent: Int { Int(share * 100) }

        mutating func count(_ symbol: PublicSymbol) {
            symbols += 1
            documented += symbol.documentation == nil ? 0 : 1
        }
    }

    private func findings(_ symbol: PublicSymbol, in file: SourceFile, _ limits: Limits) -> [Finding] {
        func finding(_ rule: Rule) -> Finding {
            var finding = file.finding(rule, at: symbol.offset, limits: limits)
            finding.title = "\(symbol.qualifiedName) \(rule.title)"
            return finding
        }
        guard let text = symbol.documentation else {
            // A value's name and type say most of it; what is inherited is explained where it comes from.
            let isPlain = symbol.kind == .value || symbol.kind == .initialiser || symbol.traits.contains(.inherited)
            return isPlain ? [] : [finding(Self.missing)]
        }
        let known = Set(symbol.parameters.flatMap { [$0.name, $0.label ?? ""] })
        // A pattern's names are those of its parts, and open lists take any name.
        let isOpen = symbol.parameters.contains { $0.isVariadic || $0.name.isEmpty }
        guard symbol.kind == .function || symbol.kind == .initialiser, !isOpen else { return [] }
        return DocComment.parameters(in: text, file.language).filter { !known.contains($0) }.map { name in
            var finding = finding(Self.unknownParameter)
            finding.evidence =
                "\(name) is explained; the parameters are \(symbol.parameters.map(\.name).joined(separator: ", "))"
                .shortened(toBytes: limits.evidenceTextBytes)
            return finding
        }
    }
}

/// Which members are explained where they come from: by a protocol, or by a class that theirs builds on.
private struct Heritage {
    private var requirements: Set<String> = []
    /// The types with a documented member of a name.
    private var documented: [String: Set<String>] = [:]
    private var heirs: Set<String> = []

    init(_ symbols: [PublicSymbol]) {
        for symbol in symbols {
            if symbol.kind == .type {
                let text = symbol.signature
                // `struct A: B`, `class A(B)`, `class A extends B`
                let builds =
                    text.contains(":") || text.contains("(") || text.contains(" extends ")
                    || text.contains(" implements ")
                if builds { heirs.insert(symbol.qualifiedName) }
            } else if symbol.documentation != nil, !symbol.container.isEmpty {
                documented[symbol.name, default: []].insert(symbol.container)
                if symbol.traits.contains(.requirement) { requirements.insert(symbol.name) }
            }
        }
    }

    func explains(_ symbol: PublicSymbol) -> Bool {
        guard !symbol.container.isEmpty, symbol.kind != .type else { return false }
        if requirements.contains(symbol.name) { return true }
        return heirs.contains(symbol.container) && documented[symbol.name]?.contains { $0 != symbol.container } == true
    }
}

/// The part of a project that a file belongs to, as people name it.
enum SourceArea {
    /// A Swift target by its name; else the folder, no deeper than three.
    static func name(of file: SourceFile) -> String {
        let folders = file.path.split(separator: "/").dropLast()
        if file.language == .swift, let sources = folders.lastIndex(of: "Sources"), sources + 1 < folders.endIndex {
            return String(folders[sources + 1])
        }
        return folders.isEmpty ? "." : folders.prefix(3).joined(separator: "/")
    }
}
