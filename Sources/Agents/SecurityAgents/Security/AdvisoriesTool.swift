import AgentRuntime
import AnalysisKit
import CodeAgents
import JSON

/// Dependencies with known vulnerabilities, by advisories that lie in the workspace.
struct AdvisoriesTool: Tool {
    let name: ToolName = "advisories"
    let summary = "Compares the versions in manifests and lock files with advisories in the OSV format."
    let inputSchema: JSONValue = [
        "type": "object",
        "properties": [
            "target": ["type": "string", "description": "a path in the workspace"],
            "advisories": [
                "type": "string",
                "description": "a file of OSV records in the workspace, as JSON or one record per line",
            ],
        ],
        "required": ["target", "advisories"],
    ]

    private static let rule = Rule(
        id: "dependency.vulnerable", severity: .high, certainty: .likely, title: "A version with a known vulnerability",
        description: "The vulnerability is public, and exploits often are too.",
        remediation: "Upgrade the dependency to a fixed version.", cwe: "CWE-1395")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard try WebTool.address(arguments, context.limits) == nil else { return .nothingToDo(name) }
        guard let path = arguments["advisories"]?.stringValue else {
            var evidence = Evidence.nothingToDo(name)
            // Code that comes with a task has no manifests.
            if arguments["target"] != nil {
                evidence.uncheckedParts = [
                    "known vulnerabilities of dependencies (set parameters.advisories to a file of OSV records)"
                ]
            }
            return evidence
        }
        let (workspace, limits) = (context.workspace, context.limits)
        return try await context.examine(arguments) { tree, interrupt throws(AgentError) in
            let sources = Sources(tree: tree, arguments: arguments, limits: limits, interrupt: interrupt)
            return try examine(sources, try Self.read(path, in: workspace, limits))
        }
    }

    private struct Database {
        var byPackage: [Advisory.Package: [Advisory]] = [:]
        var records = 0
    }

    private static func read(_ path: String, in workspace: Workspace, _ limits: Limits) throws(AgentError) -> Database {
        let bytes = try workspace.read(path, limit: limits.security.advisoryBytes)
        var database = Database()
        func add(_ record: JSONValue) {
            guard let advisories = Advisory.all(in: record) else { return }
            database.records += 1
            for advisory in advisories { database.byPackage[advisory.package, default: []].append(advisory) }
        }
        if let value = try? AgentJSON.decode(JSONValue.self, from: bytes) {
            for record in value.arrayValue ?? value["vulns"]?.arrayValue ?? [value] { add(record) }
        } else {
            for line in bytes.split(separator: Ascii.newline) {
                if let record = try? AgentJSON.decode(JSONValue.self, from: line) { add(record) }
            }
        }
        guard database.records > 0 else { throw .unreadable(path: path, reason: "has no record in the OSV format") }
        return database
    }

    private func examine(_ sources: Sources, _ database: Database) throws(AgentError) -> Evidence {
        var findings = FindingCollector(sources)
        var project = ProjectDependencies(sources)
        let covered = Set(database.byPackage.keys.map(\.ecosystem))
        var uncovered: Set<String> = []
        var counts = (checked: 0, ranges: 0, unknown: 0)
        func check(_ dependency: Dependency, in file: SourceFile) {
            guard covered.contains(dependency.ecosystem) else {
                uncovered.insert(dependency.ecosystem.rawValue)
                return
            }
            guard let version = Self.lowestVersion(in: dependency.requirement) else {
                counts.unknown += 1
                return
            }
            counts.checked += 1
            if dependency.pin != .exact { counts.ranges += 1 }
            let advisories = database.byPackage[Advisory.Package(dependency.ecosystem, dependency.name)] ?? []
            for finding in Self.findings(dependency, version, advisories, in: file, sources.limits) {
                findings.add(finding)
            }
        }
        // A lock file has the versions that are really installed, so it replaces the manifests that it governs.
        var lockFiles: Set<String> = []
        for file in sources.files {
            try sources.interrupt.check()
            guard let locked = try project.locked(in: file) else { continue }
            lockFiles.insert(file.path)
            for dependency in locked { check(dependency, in: file) }
        }
        for file in sources.files {
            try sources.interrupt.check()
            let declared = try project.declared(in: file)
            guard let first = declared.first else { continue }
            let isLocked = project.lockFile(for: file, first.ecosystem).map(lockFiles.contains) ?? false
            // pip installs a requirements file as it is written.
            guard !isLocked || file.path.hasSuffix(".txt") else { continue }
            for dependency in declared { check(dependency, in: file) }
        }
        var evidence = sources.evidence(name)
        findings.store(in: &evidence, info: "advisories")
        evidence.headline =
            "\(Grouped.many(findings.count, "known vulnerability", "known vulnerabilities")) in "
            + "\(Grouped.many(counts.checked, "dependency", "dependencies")), by "
            + Grouped.many(database.records, "advisory", "advisories")
        evidence.uncheckedParts = project.uncheckedParts
        if !uncovered.isEmpty {
            evidence.uncheckedParts.append(
                "\(uncovered.sorted().joined(separator: ", ")) dependencies (the advisories have no record for them)")
        }
        if counts.unknown > 0 {
            evidence.uncheckedParts.append(
                "\(Grouped.many(counts.unknown, "dependency", "dependencies")) whose version is unknown")
        }
        if counts.ranges > 0 {
            evidence.uncheckedParts.append(
                "the installed versions of \(Grouped.many(counts.ranges, "dependency", "dependencies")) without a "
                    + "readable lock file (the lowest allowed version was used)")
        }
        return evidence
    }

    /// One finding for each vulnerability, however many databases list it.
    private static func findings(
        _ dependency: Dependency, _ text: String, _ advisories: [Advisory], in file: SourceFile, _ limits: Limits
    ) -> [Finding] {
        guard !advisories.isEmpty else { return [] }
        let version = PackageVersion(text, dependency.ecosystem)
        let matches = advisories.filter { $0.affects(version) }
        var reported: Set<String> = []
        return (matches.filter { $0.severity != nil } + matches.filter { $0.severity == nil }).compactMap { advisory in
            let ids = [advisory.id] + advisory.aliases
            defer { reported.formUnion(ids) }
            guard reported.isDisjoint(with: ids) else { return nil }
            var rule = Self.rule
            rule.title = "\(dependency.name) \(text): \(advisory.id)"
            rule.severity = advisory.severity ?? rule.severity
            if !advisory.summary.isEmpty { rule.description = advisory.summary }
            if let score = advisory.score { rule.description += " (CVSS \(Grouped.tenths(score)))" }
            if let fix = advisory.fix(for: version) {
                rule.remediation = "Upgrade \(dependency.name) to \(fix) or later."
            }
            if dependency.pin != .exact {
                // The installed version may well be a fixed one.
                (rule.certainty, rule.severity) = (.possible, max(rule.severity, .medium))
            }
            var finding = file.finding(rule, at: Int(file.lineStarts[dependency.line - 1]), limits: limits)
            // Several advisories may concern one line, and ids are derived from the evidence.
            finding.evidence = "\(advisory.id): \(finding.evidence)".shortened(toBytes: limits.evidenceTextBytes)
            return finding
        }
    }

    /// The lowest version that a requirement allows: `1.2.3` of `^1.2.3` and of `<2, >=1.2.3`.
    private static func lowestVersion(in requirement: String) -> String? {
        // URLs, aliases, unresolved properties and Maven ranges without a lower bound name no version.
        guard !requirement.contains(where: { "/:$".contains($0) }), !requirement.hasPrefix("(,") else { return nil }
        let clause = requirement.split(separator: ",").first { clause in
            !"<!".contains(clause.first { $0 != " " } ?? "<")
        }
        let start = (clause ?? "").drop { " ^~=>v[(".contains($0) }
        let version = start.prefix { $0.isLetter || $0.isWholeNumber || ".-+!_".contains($0) }
        guard version.first?.isWholeNumber == true else { return nil }
        return version.split(separator: ".").prefix { $0 != "x" }.joined(separator: ".")
    }
}
