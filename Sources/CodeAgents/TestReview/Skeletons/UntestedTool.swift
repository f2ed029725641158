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

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        let mentions = try TestMentions(around: sources)
        var counts = (functions: 0, untested: 0)
        var findings: [Finding] = []
        var untested: [Untested] = []
        for file in sources.files where PublicSymbolFinder.covers(file.language) {
            try sources.interrupt.check()
            let functions = PublicSymbolFinder.symbols(in: file).filter {
                $0.kind == .function && !$0.traits.contains(.inherited)
            }
            let unnamed = functions.filter { !mentions.contains($0.name) }
            counts = (counts.functions + functions.count, counts.untested + unnamed.count)
            guard !unnamed.isEmpty else { continue }
            untested.append(Untested(file: file, symbols: unnamed))
            // Where no test was seen at all one sentence says more than a list.
            if mentions.files > 0 {
                findings += self.findings(unnamed, of: functions, in: file, mentions, sources.limits)
            }
        }
        guard counts.functions > 0 else {
            evidence.coverage = Coverage(examined: 0, seen: 0)
            return evidence
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.metrics = [
            Metric("public_functions", "public functions", Double(counts.functions)),
            Metric("unnamed_functions", "public functions that no test names", Double(counts.untested)),
        ]
        let drafts = drafts(untested, sources)
        evidence.artifacts = drafts.written
        evidence.headline =
            "tests name \(Grouped.count(counts.functions - counts.untested)) of "
            + Grouped.many(counts.functions, "public function")
        if mentions.files == 0 {
            evidence.notes = ["No tests were found, neither here nor in the rest of the work tree."]
        }
        evidence.notes += TestDraft.Obstacle.allCases.compactMap { obstacle -> String? in
            guard let files = drafts.missing[obstacle] else { return nil }
            let count = Grouped.many(files.count, "file")
            return "No tests were drafted for \(count) \(obstacle.rawValue), such as \(files[0])."
        }
        return evidence
    }

    /// A type that no test knows is one finding, not one for each of its functions.
    private func findings(
        _ unnamed: [PublicSymbol], of all: [PublicSymbol], in file: SourceFile, _ mentions: TestMentions,
        _ limits: Limits
    ) -> [Finding] {
        var told: Set<String> = []
        return unnamed.compactMap { symbol in
            let isUnknownType =
                !symbol.container.isEmpty
                && !symbol.container.split(separator: ".").contains { mentions.contains(String($0)) }
                && all.allSatisfy { $0.container != symbol.container || !mentions.contains($0.name) }
            if isUnknownType, !told.insert(symbol.container).inserted { return nil }
            let rule = isUnknownType ? Self.type : Self.function
            var finding = file.finding(rule, at: symbol.offset, limits: limits)
            finding.title = "\(isUnknownType ? symbol.container : symbol.qualifiedName) \(rule.title)"
            return finding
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
        let ordered = untested.sorted { ($1.symbols.count, $0.file.path) < ($0.symbols.count, $1.file.path) }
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
