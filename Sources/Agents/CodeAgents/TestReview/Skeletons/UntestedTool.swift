import AgentRuntime
import AnalysisKit

/// Public functions that no test names, and drafts of tests for them.
struct UntestedTool: SourceTool {
    let name: ToolName = "untested"
    let summary = "Lists public functions that no test references, and drafts tests for them."

    private static let function = Rule(
        id: "test.unnamed-function", severity: .low, certainty: .likely, title: "is named by no test",
        description: "It is public, but no test specifies its behaviour.",
        remediation: "Test public functions directly; the generated drafts contain the calls and need test cases.")
    private static let type = Rule(
        id: "test.unnamed-type", severity: .low, certainty: .likely,
        title: "is named by no test, nor is any of its functions",
        description: "It is public, but no test specifies its behaviour.",
        remediation: "Test public functions directly; the generated drafts contain the calls and need test cases.")

    private struct Untested {
        var file: SourceFile
        var symbols: [PublicSymbol]
    }

    /// Files that are kept as candidates for drafts; far more than a result has room for.
    private static let draftedFiles = 200

    private static func hasMoreToTest(_ left: Untested, _ right: Untested) -> Bool {
        (right.symbols.count, left.file.path) < (left.symbols.count, right.file.path)
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        let mentions = try TestMentions(around: sources)
        var counts = (functions: 0, untested: 0)
        var findings = FindingCollector(sources)
        var untested: [Untested] = []
        var undrafted: [TestDraft.Obstacle: [String]] = [:]
        let scope = ReviewScope(sources.tree)
        for file in sources.files where PublicSymbolFinder.covers(file.language) && scope.isReviewed(file) {
            try sources.interrupt.check()
            let symbols = PublicSymbolFinder.symbols(in: file)
            let functions = symbols.filter { $0.kind == .function && !$0.traits.contains(.inherited) }
            let unnamed = functions.filter { !mentions.contains($0.name) }
            counts = (counts.functions + functions.count, counts.untested + unnamed.count)
            guard !unnamed.isEmpty else { continue }
            untested.append(Untested(file: file, symbols: unnamed))
            if untested.count >= 2 * Self.draftedFiles {
                untested.sort(by: Self.hasMoreToTest)
                undrafted[.room, default: []] += untested.dropFirst(Self.draftedFiles).map(\.file.path)
                untested.removeLast(untested.count - Self.draftedFiles)
            }
            // Where no test was seen at all one sentence says more than a list.
            guard !mentions.isEmpty else { continue }
            let matters = scope.isShipped(file) && mentions.hasTests(in: file.language)
            report(unnamed, among: symbols, in: file, mentions, matters: matters, to: &findings, sources.limits)
        }
        guard counts.functions > 0 else {
            evidence.coverage = Coverage(examined: 0, seen: 0)
            return evidence
        }
        findings.store(in: &evidence, info: "functions that no test names but that are trivial, or that other code may call")
        evidence.metrics = [
            Metric("public_functions", "public functions", Double(counts.functions)),
            Metric("unnamed_functions", "public functions that no test names", Double(counts.untested)),
        ]
        var drafts = drafts(untested, sources)
        drafts.missing.merge(undrafted, uniquingKeysWith: +)
        evidence.artifacts = drafts.written
        evidence.headline =
            "tests name \(Grouped.count(counts.functions - counts.untested)) of "
            + Grouped.many(counts.functions, "public function")
        if mentions.isEmpty {
            evidence.notes.append("No tests were found, neither here nor in the rest of the work tree.")
        }
        evidence.notes += TestDraft.Obstacle.allCases.compactMap { obstacle -> String? in
            guard let files = drafts.missing[obstacle] else { return nil }
            let count = Grouped.many(files.count, "file")
            return "No tests were drafted for \(count) \(obstacle.rawValue), such as \(files[0])."
        }
        return evidence
    }

    /// A type that no test knows is one finding, not one for each of its functions.
    private func report(
        _ unnamed: [PublicSymbol], among all: [PublicSymbol], in file: SourceFile, _ mentions: TestMentions,
        matters: Bool, to findings: inout FindingCollector, _ limits: Limits
    ) {
        let named = Set(all.filter { $0.kind == .function && mentions.contains($0.name) }.map(\.container))
        let subclasses = Set(all.filter(\.hasSupertype).map(\.qualifiedName))
        // A function with fewer than two branches has little to get wrong.
        let withLogic = Set(FunctionFinder.functions(in: file).filter { $0.complexity > 2 }.map(\.name))
        let typesWithLogic = Set(unnamed.filter { withLogic.contains($0.name) }.map(\.container))
        var told: Set<String> = []
        for symbol in unnamed {
            let types = symbol.container.split(separator: ".").map(String.init)
            let isUnknownType =
                !types.isEmpty && !types.contains(where: mentions.contains) && !named.contains(symbol.container)
            if isUnknownType, !told.insert(symbol.container).inserted { continue }
            // Tests can reach a function without naming it: through other code, a framework, an interface or a doctest.
            let mayBeReached =
                mentions.isUsedByProduct(symbol.name) || subclasses.contains(symbol.container)
                || (isUnknownType && types.contains(where: mentions.isUsedByProduct))
                || !symbol.traits.isDisjoint(with: [.annotated, .defaultExport, .requirement, .deprecated])
                || ["```", ">>>", "implements"].contains { symbol.documentation?.contains($0) == true }
            var rule = isUnknownType ? Self.type : Self.function
            rule.title = "\(isUnknownType ? symbol.container : symbol.qualifiedName) \(rule.title)"
            let hasLogic = isUnknownType ? typesWithLogic.contains(symbol.container) : withLogic.contains(symbol.name)
            findings.add(
                matters && hasLogic && !mayBeReached ? rule.severity : .info,
                file.finding(rule, at: symbol.offset, limits: limits), in: file, group: file.ancestors[0])
        }
    }

    /// One file of drafts for each source file, those with the most to test first, as far as there is room; and the paths of the files
    /// that are left without.
    private func drafts(
        _ untested: [Untested], _ sources: Sources
    ) -> (written: [Artifact], missing: [TestDraft.Obstacle: [String]]) {
        var room = sources.limits.code.draftBytes
        var drafts: [Artifact] = []
        var missing: [TestDraft.Obstacle: [String]] = [:]
        let ordered = untested.sorted(by: Self.hasMoreToTest)
        let writer = TestDraft(tree: sources.files, functions: sources.limits.code.draftsPerFile)
        for part in ordered {
            do throws(TestDraft.Obstacle) {
                let draft = try writer.draft(for: part.symbols, in: part.file)
                guard draft.content.utf8.count <= room else { throw TestDraft.Obstacle.room }
                guard !drafts.contains(where: { $0.name == draft.name }) else { throw TestDraft.Obstacle.name }
                room -= draft.content.utf8.count
                drafts.append(draft)
            } catch {
                missing[error, default: []].append(part.file.path)
            }
        }
        return (drafts, missing)
    }
}
