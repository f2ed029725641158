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

    /// A function of at most this many lines is read as quickly as a comment on it.
    private static let shortLines = 5

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        if let languages = sources.files.unsupportedLanguages(PublicSymbolFinder.covers) {
            evidence.uncheckedParts = ["doc comments in \(languages)"]
        }
        let scope = ReviewScope(sources.tree)
        let files = sources.files.filter { PublicSymbolFinder.covers($0.language) && scope.isReviewed($0) }
        // What a type explains need not be explained again by those who take it over. The symbols are read twice, so
        // that only one file's are in memory.
        var heritage = Heritage()
        for file in files {
            try sources.interrupt.check()
            heritage.add(PublicSymbolFinder.symbols(in: file))
        }
        var findings = FindingCollector(sources)
        let libraries = Set(files.filter { $0.fileName == "lib.rs" }.map { $0.ancestors[0] })
        let advertised = try AdvertisedNames(sources)
        var areas: [String: Area] = [:]
        var all = Area()
        for file in files {
            try sources.interrupt.check()
            let symbols = PublicSymbolFinder.symbols(in: file)
            let short = Set(FunctionFinder.functions(in: file).filter { $0.lines <= Self.shortLines }.map(\.name))
            let documented = Set(symbols.filter { $0.documentation != nil }.map(\.qualifiedName))
            // A file without any doc comment follows a project's habit, which the coverage table shows.
            let isInterface =
                scope.isShipped(file) && !documented.isEmpty && !Self.isInternal(file, libraries: libraries)
            let area = SourceArea.name(of: file)
            var seen: Set<String> = []
            for var symbol in symbols {
                if symbol.documentation == nil, heritage.explains(symbol) { symbol.traits.insert(.inherited) }
                // Overloads share one comment, and one finding.
                let isOverload =
                    !seen.insert(symbol.qualifiedName).inserted || documented.contains(symbol.qualifiedName)
                let isShort = symbol.kind == .function && short.contains(symbol.name)
                let needsComment =
                    isInterface && symbol.container.isEmpty && !isOverload && !isShort && advertised.contains(symbol)
                    && !isSelfExplanatory(symbol, in: file) && !followsComment(symbol, in: file)
                report(symbol, in: file, needsComment: needsComment, to: &findings, sources.limits)
                // Nobody writes documentation twice.
                guard symbol.kind != .initialiser, !symbol.traits.contains(.inherited) else { continue }
                all.count(symbol)
                areas[area, default: Area()].count(symbol)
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
        findings.store(in: &evidence, info: "undocumented symbols that no document mentions, or that explain themselves")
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

    /// Public to the compiler, but not part of an interface that others use.
    /// - Parameter libraries: the source directories of Rust library crates.
    private static func isInternal(_ file: SourceFile, libraries: Set<String>) -> Bool {
        if file.language == .rust, libraries.isDisjoint(with: file.ancestors) { return true }
        if file.fileName == "cli.py" || file.fileName == "__main__.py" { return true }
        return file.path.split(separator: "/").dropLast().contains {
            ["internal", "impl", "private", "alembic"].contains($0)
        }
    }

    /// A plain comment directly before a declaration explains it, although no tool extracts it.
    private func followsComment(_ symbol: PublicSymbol, in file: SourceFile) -> Bool {
        let first = file.firstToken(from: Int(file.lineStarts[file.line(at: symbol.offset) - 1]))
        return first > 0 && file.tokens[first - 1].kind == .comment
    }

    /// Framework hooks, components, errors and option types, for which a comment would repeat the declaration.
    private func isSelfExplanatory(_ symbol: PublicSymbol, in file: SourceFile) -> Bool {
        if !symbol.traits.isDisjoint(with: [.annotated, .deprecated]) { return true }
        if file.path.hasSuffix("sx"), symbol.name.first?.isUppercase == true { return true }
        if symbol.kind == .type {
            let endings = ["Props", "Options", "Error", "Exception", "Config", "Meta", "Params", "Request", "Response"]
            // The aliased type or the supertype says what the type is.
            let isAlias = (file.language == .typescript && symbol.signature.hasPrefix("type ")) || symbol.signature.contains("typealias ")
            let isDerived = symbol.hasSupertype && [.python, .java].contains(file.language)
            return isAlias || isDerived || endings.contains(where: { symbol.name.hasSuffix($0) })
        }
        return symbol.name == "main"
    }

    private func report(
        _ symbol: PublicSymbol, in file: SourceFile, needsComment: Bool, to findings: inout FindingCollector,
        _ limits: Limits
    ) {
        func finding(_ rule: Rule) -> Finding {
            var finding = file.finding(rule, at: symbol.offset, limits: limits)
            finding.title = "\(symbol.qualifiedName) \(rule.title)"
            return finding
        }
        guard let text = symbol.documentation else {
            // A value's name and type say most of it; what is inherited is explained where it comes from.
            let isPlain = symbol.kind == .value || symbol.kind == .initialiser || symbol.traits.contains(.inherited)
            guard !isPlain else { return }
            findings.add(needsComment ? Self.missing.severity : .info, finding(Self.missing), in: file, group: "")
            return
        }
        let names: [String] = symbol.parameters.flatMap { [$0.name, $0.label ?? ""] }
        let known = Set(names + names.map { name in String(name.drop { $0 == "_" }) })
        // A pattern's names are those of its parts, and open lists take any name. A decorator can change the signature,
        // and a JavaScript function without parameters may read `arguments`.
        let isOpen =
            symbol.parameters.contains { $0.isVariadic || $0.name.isEmpty }
            || (file.language == .python && symbol.traits.contains(.annotated))
            || (file.language == .javascript && symbol.parameters.isEmpty)
        guard symbol.kind == .function || symbol.kind == .initialiser, !isOpen else { return }
        let described: [String] = DocComment.parameters(in: text, file.language).map { name in
            name.filter { $0 != ":" && $0 != "," }
        }
        let unknown = described.filter { !known.contains($0) && !["self", "cls", "this"].contains($0) }
        guard !unknown.isEmpty else { return }
        var outdated = finding(Self.unknownParameter)
        outdated.evidence =
            ("\(unknown.joined(separator: ", ")) is explained; the parameters are "
            + symbol.parameters.map(\.name).joined(separator: ", ")).shortened(toBytes: limits.evidenceTextBytes)
        findings.add(["@private", "@api private", "@internal"].contains { text.contains($0) } ? .info : outdated.severity, outdated)
    }
}

/// Which members are explained where they come from: by a protocol, or by a class that theirs builds on. Names are
/// kept as hashes.
private struct Heritage {
    private var requirements: Set<UInt64> = []
    /// Member names that are documented in some type.
    private var documented = Owners()
    private var heirs: Set<UInt64> = []

    /// For each member name, the type that has it; 0 if several do.
    private struct Owners {
        private var owners: [UInt64: UInt64] = [:]
        private static let mostNames = 1_000_000

        mutating func add(_ symbol: PublicSymbol) {
            let (name, owner) = (ByteHash.of(symbol.name), ByteHash.of(symbol.container))
            if let known = owners[name] {
                if known != owner { owners[name] = 0 }
            } else if owners.count < Self.mostNames {
                owners[name] = owner
            }
        }

        func hasOther(than symbol: PublicSymbol) -> Bool {
            owners[ByteHash.of(symbol.name)].map { $0 != ByteHash.of(symbol.container) } ?? false
        }
    }

    mutating func add(_ symbols: [PublicSymbol]) {
        for symbol in symbols {
            if symbol.hasSupertype { heirs.insert(ByteHash.of(symbol.qualifiedName)) }
            guard symbol.kind != .type, !symbol.container.isEmpty else { continue }
            guard symbol.documentation != nil else { continue }
            documented.add(symbol)
            if symbol.traits.contains(.requirement) { requirements.insert(ByteHash.of(symbol.name)) }
        }
    }

    func isHeir(_ type: String) -> Bool { heirs.contains(ByteHash.of(type)) }

    func explains(_ symbol: PublicSymbol) -> Bool {
        guard !symbol.container.isEmpty, symbol.kind != .type else { return false }
        return requirements.contains(ByteHash.of(symbol.name))
            || (isHeir(symbol.container) && documented.hasOther(than: symbol))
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
