import AnalysisKit
import JSON

/// Wraps every tool of an agent: records what it read, and classifies, fingerprints and suppresses its findings.
///
/// This happens in the tool's process, because it needs the files.
struct AnnotatingTool: Tool {
    private let tool: any Tool

    static func wrapping(_ tool: any Tool) -> any Tool { tool is AnnotatingTool ? tool : AnnotatingTool(tool: tool) }

    var name: ToolName { tool.name }
    var summary: String { tool.summary }
    var inputSchema: JSONValue { tool.inputSchema }
    var hasEffects: Bool { tool.hasEffects }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        var evidence: Evidence = try await tool.run(arguments, in: context)
        let tree: SourceTree? = (try? SourceRequest(arguments, limits: context.limits)).flatMap { context.sources[$0] }
        if let tree, evidence.input == nil { evidence.input = tree.input() }
        let path: String? = arguments["target"]?.stringValue.flatMap { $0.contains("://") ? nil : $0 }
        let lacksInput: Bool = evidence.input == nil && path != nil && evidence.coverage.examined > 0
        guard lacksInput || !evidence.findings.isEmpty else { return evidence }
        let (workspace, limits): (Workspace, Limits) = (context.workspace, context.limits)
        return try await context.threads.run(deadline: context.deadline) { [evidence] interrupt throws(AgentError) in
            let target: TargetFiles = TargetFiles(path, tree: tree, workspace: workspace, limits: limits)
            var annotated: Evidence = evidence
            if lacksInput, let size = target.fileSize {
                annotated.input = ResultCoverage(filesRead: 1, bytesRead: size)
            }
            try Self.annotate(&annotated, in: target, interrupt: interrupt)
            return annotated
        }
    }

    private static func annotate(
        _ evidence: inout Evidence, in target: TargetFiles, interrupt: Interrupt
    ) throws(AgentError) {
        var findings: [Finding] = evidence.findings
        evidence.findings = []
        let byPath: [String: [Int]] = Dictionary(grouping: findings.indices) { findings[$0].location.path }
        let relativePaths: [String: String] = Dictionary(
            uniqueKeysWithValues: byPath.keys.map { ($0, target.relativePath($0)) })
        Finding.fingerprint(&findings, prefix: target.prefix) { relativePaths[$0] ?? $0 }
        let ignoreFile: IgnoreFile = target.ignoreFile
        let known: [String: SourceFile] = target.files { byPath[$0] != nil }
        var suppressed: Set<Int> = []
        for (path, indices) in byPath {
            let relativePath: String = relativePaths[path] ?? path
            let file: SourceFile? = known[path] ?? target.read(path)
            let role: FileRole = file?.role ?? (path.contains("://") ? .product : FileRole(path: relativePath))
            for index in indices {
                try interrupt.check()
                findings[index].assign(role)
                let finding: Finding = findings[index]
                if ignoreFile.ignores(finding, at: relativePath)
                    || file?.suppresses(finding.rule, atLine: finding.location.line) == true
                {
                    suppressed.insert(index)
                }
            }
        }
        evidence.suppressedIDs = suppressed.sorted().map { findings[$0].id }
        evidence.findings = findings.indices.filter { !suppressed.contains($0) }.map { findings[$0] }
    }
}
