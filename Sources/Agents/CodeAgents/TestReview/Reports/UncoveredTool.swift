import AgentRuntime
import AnalysisKit

/// Which files and functions no test runs, from coverage reports.
struct UncoveredTool: SourceTool {
    let name: ToolName = "test_coverage"
    let summary = "Reads coverage reports: covered lines, files and functions that no test runs."

    private static let file = Rule(
        id: "coverage.file", severity: .medium, certainty: .measured, title: "No test runs any line of this file",
        description: "Bugs in this file will be found by users, not by tests.",
        remediation: "Start with one test for each uncovered file.")
    private static let function = Rule(
        id: "coverage.function", severity: .low, certainty: .measured, title: "is run by no test",
        description: "The rest of the file is tested, this function is not.",
        remediation: "Test the functions that no test runs, those with decisions first.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        let reports = try ReportFiles(sources).coverage
        let places = SourcePlaces(reports.isEmpty ? [] : sources.files)
        var merged: [String: CoveredFile] = [:]
        for report in reports {
            let bytes = report.bytes()
            evidence.coverage.seen += bytes.count
            do throws(AgentError) {
                for file in try CoverageReport.read(bytes, path: report.path, interrupt: sources.interrupt) {
                    let source = places.file(named: file.path)
                    if report.isOutside, source.map({ SourcePlaces.agree(file.path, $0.path) }) != true { continue }
                    merged[source?.path ?? file.path, default: CoveredFile(path: file.path)].merge(file)
                }
                evidence.coverage.examined += bytes.count
                if report.isOutside {
                    evidence.notes.append("Coverage was read from \(report.path), outside the target.")
                }
            } catch {
                guard case .unreadable = error else { throw error }
                evidence.notes.append(error.description)
            }
        }
        let files = merged.values.filter { !$0.runs.isEmpty }.sorted { ($0.share, $0.path) < ($1.share, $1.path) }
        guard !files.isEmpty else {
            evidence.uncheckedParts = ["line coverage (no lcov, Cobertura, JaCoCo, Clover or Go report was found)"]
            return evidence
        }

        let scope = ReviewScope(sources.tree)
        var findings = FindingCollector(sources)
        for covered in files {
            try sources.interrupt.check()
            let source = places.file(named: covered.path)
            guard source?.isTest != true else { continue }
            for finding in self.findings(covered, source, reports[0].path, sources.limits) {
                findings.add(source.map(scope.isShipped) == false ? .info : finding.severity, finding)
            }
        }
        findings.store(in: &evidence, info: "uncovered build scripts and generated code")
        let lines = files.reduce((covered: 0, all: 0)) { ($0.covered + $1.coveredLines, $0.all + $1.runs.count) }
        let share = 100 * Double(lines.covered) / Double(max(1, lines.all))
        evidence.metrics = [
            Metric("line_coverage", "lines run by tests", (share * 10).rounded() / 10, unit: .percent),
            Metric("covered_files", "files in coverage reports", Double(files.count)),
        ]
        evidence.headline =
            "tests run \(Grouped.tenths(share)) % of \(Grouped.many(lines.all, "line")) in "
            + "\(Grouped.many(files.count, "file"))"
        evidence.tables = [table(files, places, sources.limits)]
        return evidence
    }

    private func table(_ files: [CoveredFile], _ places: SourcePlaces, _ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: "Least tested files",
            columns: [
                .init("File"), .init("Lines", isNumber: true), .init("Run by tests", isNumber: true),
                .init("First gap"),
            ],
            rows: files.filter { $0.share < 1 }.map { file in
                let gap = file.firstGap.map {
                    $0.count == 1 ? "line \($0.lowerBound)" : "lines \($0.lowerBound)–\($0.upperBound)"
                }
                return [
                    places.file(named: file.path)?.path ?? file.path, Grouped.count(file.runs.count),
                    "\(Int(file.share * 100)) %", gap ?? "",
                ]
            }, limit: limits.tableRows)
    }

    private func findings(
        _ covered: CoveredFile, _ source: SourceFile?, _ report: String, _ limits: Limits
    ) -> [Finding] {
        func finding(_ rule: Rule, line: Int, _ subject: String, _ evidence: String) -> Finding {
            Finding(
                id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty,
                title: subject.isEmpty ? rule.title : "\(subject) \(rule.title)", description: rule.description,
                location: Location(path: source?.path ?? report, line: source == nil ? 1 : line), evidence: evidence,
                remediation: rule.remediation, cwe: nil)
        }
        if covered.coveredLines == 0 {
            return [
                finding(Self.file, line: 1, "", "\(covered.path): 0 of \(Grouped.many(covered.runs.count, "line"))")
            ]
        }
        return untested(covered, source).map { name, line in
            finding(Self.function, line: line, name, "\(covered.path): \(name) was called 0 times")
        }
    }

    /// The functions that the report lists without a call; where it lists none, those of the source without a run line.
    private func untested(_ covered: CoveredFile, _ source: SourceFile?) -> [(name: String, line: Int)] {
        guard covered.functions.isEmpty else {
            return covered.functions.filter { $0.value.calls == 0 }.map { (name: $0.key, line: $0.value.line) }
                .sorted { ($0.line, $0.name) < ($1.line, $1.name) }
        }
        guard let source else { return [] }
        return FunctionFinder.functions(in: source).filter { function in
            // The first line of a Python function is run when the file is read.
            let body = covered.runs.filter { $0.key > function.firstLine && $0.key <= function.lastLine }
            return !body.isEmpty && body.values.allSatisfy { $0 == 0 }
        }.map { (name: $0.name, line: $0.firstLine) }
    }
}

/// Finds the source file that a report means: it was mostly written on another machine, below another folder.
struct SourcePlaces {
    /// By the hash of each ending of a path, in whole components; nil where several files end alike.
    private var byEnding: [UInt64: Int?] = [:]
    private let files: [SourceFile]

    init(_ files: [SourceFile]) {
        self.files = files
        for (index, file) in files.enumerated() where file.language.isProgramming {
            for ending in Self.endings(file.path) { byEnding[ending] = .some(byEnding[ending] == nil ? index : nil) }
        }
    }

    /// The file that shares most of its path's end; nil where two share equally much.
    func file(named path: String) -> SourceFile? {
        guard let longest = Self.endings(path).last(where: { byEnding[$0] != nil }) else { return nil }
        return byEnding[longest]?.map { files[$0] }
    }

    /// Whether two paths end in the same name and, if both have one, the same directory.
    static func agree(_ first: String, _ second: String) -> Bool {
        zip(endings(first), endings(second)).prefix(2).allSatisfy { $0 == $1 }
    }

    /// The shortest first.
    private static func endings(_ path: String) -> [UInt64] {
        var hash = ByteHash.start
        return path.utf8.split { $0 == Ascii.slash || $0 == Ascii.backslash }.reversed().map { component in
            hash = component.reduce(ByteHash.add(Ascii.slash, to: hash)) { ByteHash.add($1, to: $0) }
            return hash
        }
    }
}
