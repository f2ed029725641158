import AgentRuntime
import AnalysisKit

/// Passages that stand in the source twice.
struct DuplicationTool: SourceTool {
    let name: ToolName = "duplication"
    let summary = "Finds duplicated blocks of code."

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let limits = sources.limits
        let scope = ReviewScope(sources.tree)
        var finder = DuplicateFinder(
            minimumTokens: limits.code.duplicateTokens, indexTokens: limits.code.duplicateIndexTokens)
        var findings = FindingCollector(sources)
        // The file from which each file's first duplicate was copied, so that all copies of one file are one finding.
        var origins: [String: String] = [:]
        var (codeLines, doubledLines) = (0, 0)
        for file in sources.files where file.language.isProgramming && !file.isGenerated && scope.isReviewed(file) {
            try sources.interrupt.check()
            let duplicates = finder.duplicates(in: DuplicateFinder.Stream(file))
            codeLines += file.lines.code
            doubledLines += Set(duplicates.flatMap(\.copy.lines)).count
            for duplicate in duplicates {
                let original = duplicate.original
                let matters = scope.isShipped(file) && canShareCode(file, with: original.path, scope)
                let rule = Rule(
                    id: "duplicate", severity: matters ? severity(of: duplicate, in: file) : .info,
                    certainty: .measured,
                    title: "\(Grouped.many(duplicate.copy.lines.count, "line")) duplicated from "
                        + "\(original.path):\(original.lines.lowerBound)",
                    description: "\(duplicate.tokens) tokens match lines \(original.lines.lowerBound) to "
                        + "\(original.lines.upperBound) of that file, ignoring literals.",
                    remediation: "Extract duplicated code into a function and call it from each place.", cwe: "CWE-1041"
                )
                let origin = origins[original.path] ?? original.path
                if rule.severity != .info, origins[file.path] == nil { origins[file.path] = origin }
                findings.add(
                    rule.severity, file.finding(rule, line: duplicate.copy.lines.lowerBound, limits: limits), in: file,
                    group: origin)
            }
        }
        let share = codeLines > 0 ? min(100, 100 * Double(doubledLines) / Double(codeLines)) : 0

        var evidence = sources.evidence(name)
        findings.store(in: &evidence, info: "duplicates that are short, deliberate, or mostly data or declarations")
        if finder.unindexedFiles > 0 {
            evidence.uncheckedParts = [
                "duplication among \(Grouped.many(finder.unindexedFiles, "file")) beyond the size of the index"
            ]
        }
        evidence.metrics = [
            Metric("duplicates", "duplicated blocks", Double(findings.count)),
            Metric("duplicated_share", "duplicated code", (share * 10).rounded() / 10, unit: .percent),
        ]
        evidence.headline =
            findings.count == 0
            ? "no duplicated block of \(limits.code.duplicateTokens) tokens or more"
            : "\(Grouped.tenths(share)) % of the code is duplicated, in \(Grouped.many(findings.count, "passage"))"
        return evidence
    }

    /// False for copies that are kept apart on purpose: in separate packages, or one per version, platform or locale.
    private func canShareCode(_ file: SourceFile, with original: String, _ scope: ReviewScope) -> Bool {
        guard scope.package(of: file.path) == scope.package(of: original) else { return false }
        let (own, other) = (file.path.split(separator: "/"), original.split(separator: "/"))
        if own.contains(where: { ["locale", "locales", "i18n", "l10n"].contains($0) }) { return false }
        return !Set(own).symmetricDifference(other).contains { part in
            let isVersion = part.count > 1 && part.hasPrefix("v") && part.dropFirst().first?.isNumber == true
            // Kotlin has a source set for each platform, such as `appleMain`.
            return isVersion || part.hasSuffix("Main")
                || !Self.variants.isDisjoint(with: part.lowercased().split { !$0.isLetter })
        }
    }

    private static let variants: Set<Substring> = [
        "linux", "darwin", "macos", "windows", "win", "unix", "posix", "bsd", "freebsd", "netbsd", "openbsd", "aix",
        "sunos", "solaris", "android", "ios", "wasm", "legacy", "deprecated", "compat",
    ]

    /// Only logic can be extracted. Tables, parameter lists and declarations look alike by nature.
    private func severity(of duplicate: DuplicateFinder.Duplicate, in file: SourceFile) -> Severity {
        let lines = duplicate.copy.lines
        let first = file.firstToken(from: Int(file.lineStarts[lines.lowerBound - 1]))
        let branches = file.tokens[first...].lazy.filter { $0.kind != .comment }.prefix(duplicate.tokens).count {
            [.if, .for, .while, .guard, .switch, .match, .try, .catch].contains($0.symbol)
        }
        guard duplicate.copy.codeLines >= 30, branches >= 2, duplicate.literals * 6 < duplicate.tokens else {
            return .info
        }
        return duplicate.copy.codeLines >= 50 ? .medium : .low
    }
}
