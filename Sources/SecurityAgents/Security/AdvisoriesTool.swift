import AgentRuntime
import AnalysisKit
import CodeAgents
import JSON

/// Dependencies with known vulnerabilities, by advisories that lie in the workspace.
struct AdvisoriesTool: Tool {
    let name: ToolName = "advisories"
    let summary = "Compares the versions in manifests with advisories in the OSV format."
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
        guard let path = arguments["advisories"]?.stringValue, try WebTool.address(arguments, context.limits) == nil
        else {
            return .nothingToDo(name)
        }
        let (workspace, limits) = (context.workspace, context.limits)
        return try await context.examine(arguments) { tree, interrupt throws(AgentError) in
            let advisories = try Self.read(path, in: workspace, limits)
            return try examine(tree, advisories, limits, interrupt)
        }
    }

    private static func read(_ path: String, in workspace: Workspace, _ limits: Limits) throws(AgentError) -> [Advisory]
    {
        let bytes = try workspace.read(path, limit: limits.dataBytes)
        let records: [JSONValue]
        if let value = try? AgentJSON.decode(JSONValue.self, from: bytes) {
            records = value.arrayValue ?? value["vulns"]?.arrayValue ?? [value]
        } else {
            records = bytes.split(separator: Ascii.newline).compactMap {
                try? AgentJSON.decode(JSONValue.self, from: $0)
            }
        }
        let advisories = records.compactMap(Advisory.init)
        guard !advisories.isEmpty else { throw .unreadable(path: path, reason: "has no record in the OSV format") }
        return advisories
    }

    private func examine(
        _ tree: SourceTree, _ advisories: [Advisory], _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> Evidence {
        var findings: [Finding] = []
        var dependencies = 0
        for file in tree.files {
            for dependency in Manifest.dependencies(in: file) {
                try interrupt.check()
                dependencies += 1
                // Of a range the least version is known; which one is built is not.
                guard let version = Self.version(in: dependency.requirement) else { continue }
                for advisory in advisories
                where advisory.affected.contains(where: { $0.concerns(dependency) && $0.contains(version) }) {
                    var rule = Self.rule
                    rule.severity = advisory.severity
                    if dependency.pin != .exact { rule.certainty = .possible }
                    var finding = file.finding(rule, at: Int(file.lineStarts[dependency.line - 1]), limits: limits)
                    finding.title = "\(dependency.name) \(version): \(advisory.id)"
                    finding.description = advisory.summary.isEmpty ? rule.description : advisory.summary
                    findings.append(finding)
                }
            }
        }
        var evidence = Evidence(tool: name, headline: "", coverage: tree.coverage)
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline =
            "\(Grouped.many(findings.count, "known vulnerability", "known vulnerabilities")) in "
            + "\(Grouped.many(dependencies, "dependency", "dependencies")), by \(Grouped.many(advisories.count, "advisory", "advisories"))"
        return evidence
    }

    /// The first version in a requirement: `1.2.3` of `^1.2.3`.
    private static func version(in requirement: String) -> String? {
        let start = requirement.drop { !$0.isWholeNumber }
        let version = start.prefix { $0.isLetter || $0.isWholeNumber || $0 == "." || $0 == "-" || $0 == "+" }
        return version.isEmpty ? nil : String(version)
    }
}
