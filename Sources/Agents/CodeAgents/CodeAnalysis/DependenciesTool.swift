import AgentRuntime
import AnalysisKit

/// What a project says it needs, from its manifests, and whether its versions are fixed.
struct DependenciesTool: SourceTool {
    let name: ToolName = "dependencies"
    let summary = "Lists the dependencies declared in manifests, with versions, and flags unpinned ones."

    private static let open = Rule(
        id: "dependency.unpinned", severity: .medium, certainty: .measured, title: "Unpinned version",
        description: "The next build may use an untested version.",
        remediation: "Pin dependencies to a version or a range with an upper bound, and keep a lock file.",
        cwe: "CWE-1357")
    private static let plain = Rule(
        id: "dependency.plain-transport", severity: .high, certainty: .measured, title: "Fetched without encryption",
        description: "An on-path attacker can substitute other code.",
        remediation: "Fetch dependencies over https or ssh.", cwe: "CWE-494")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var findings = FindingCollector(sources)
        var project = ProjectDependencies(sources)
        let scope = ReviewScope(sources.tree)
        // A Python library reads its requirements in `setup.py`.
        let libraries = Set(sources.files.filter { $0.fileName == "setup.py" }.map { $0.ancestors[0] })
        var rows: [[String]] = []
        var count = 0
        var manifests = 0
        for file in sources.files {
            try sources.interrupt.check()
            let dependencies = try project.declared(in: file)
            guard let first = dependencies.first else { continue }
            manifests += 1
            count += dependencies.count
            let isLocked = project.lockFile(for: file, first.ecosystem) != nil
            let isLibrary = Manifest.isRequirements(file) && libraries.contains(scope.package(of: file.path))
            let matters = scope.isShipped(file) && needsPins(file) && !isLibrary
            for dependency in dependencies {
                if rows.count < sources.limits.tableRows {
                    let requirement = SecretScanner.masked(dependency.requirement)
                    rows.append([
                        dependency.name, requirement.isEmpty ? "–" : requirement, dependency.ecosystem.rawValue,
                        file.path,
                    ])
                }
                func finding(_ rule: Rule) -> Finding {
                    var finding = file.finding(rule, line: dependency.line, limits: sources.limits)
                    finding.title = "\(dependency.name): \(rule.title.lowercased())"
                    return finding
                }
                if dependency.pin == .none, !isLocked, !dependency.isPeer {
                    // In a whole project, a lower bound is its maintainers' choice rather than an omission.
                    let isChosen = !sources.isSmall && dependency.requirement.contains(">")
                    findings.add(
                        matters && !isChosen && !["mkdocs", "sphinx"].contains(where: { dependency.name.lowercased().hasPrefix($0) }) ? Self.open.severity : .info, finding(Self.open), in: file,
                        group: file.path)
                }
                if dependency.isFetchedInPlain { findings.add(finding(Self.plain)) }
            }
        }
        var evidence = sources.evidence(name)
        findings.store(in: &evidence, info: "open version ranges of libraries and development tools")
        evidence.uncheckedParts = project.uncheckedParts
        evidence.metrics = [
            Metric("dependencies", "dependencies", Double(count)),
            Metric("manifests", "manifests", Double(manifests)),
        ]
        evidence.headline =
            rows.isEmpty
            ? "no dependencies in supported manifests"
            : "\(Grouped.many(count, "dependency", "dependencies")) in "
                + "\(Grouped.many(manifests, "manifest"))"
        if !rows.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Dependencies",
                    columns: [.init("Name"), .init("Version"), .init("Kind"), .init("Manifest")], rows: rows,
                    limit: sources.limits.tableRows)
            ]
            evidence.tables[0].omittedRows = count - rows.count
        }
        return evidence
    }

    /// False where open ranges are the convention: in the metadata of a Python package, and for development tools.
    private func needsPins(_ manifest: SourceFile) -> Bool {
        guard Manifest.isRequirements(manifest) else { return manifest.fileName != "pyproject.toml" }
        return !["dev", "test", "doc", "lint", "ci.", "build", "typing"].contains(where: {
            manifest.fileName.contains($0)
        })
    }
}
