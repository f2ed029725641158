public import AnalysisKit
public import JSON

/// A tool over source files: reads them once per run, then examines them on a tool thread.
public protocol SourceTool: Tool {
    var name: ToolName { get }
    var summary: String { get }

    /// Blocks; asks `interrupt` between files.
    func examine(_ sources: Sources) throws(AgentError) -> Evidence
}

/// What a `SourceTool` works on.
public struct Sources {
    /// Set when findings are compared one by one, so that repeats must not be folded.
    public static let unfoldedArgument = "unfolded"

    public let tree: SourceTree
    public let arguments: JSONValue
    public let limits: Limits
    public let interrupt: Interrupt

    public init(tree: SourceTree, arguments: JSONValue, limits: Limits, interrupt: Interrupt) {
        self.tree = tree
        self.arguments = arguments
        self.limits = limits
        self.interrupt = interrupt
    }

    public var files: [SourceFile] { tree.files }

    /// Evidence about all these files, still without findings.
    public func evidence(_ tool: ToolName) -> Evidence {
        var evidence = Evidence(tool: tool, headline: "", coverage: tree.coverage)
        let unsupported = files.filter { $0.role == .product && $0.unsupportedLanguage != nil }
        guard !unsupported.isEmpty else { return evidence }
        // Language-independent rules still apply to these files, so they count as half examined.
        evidence.coverage.seen += unsupported.reduce(0) { $0 + $1.size }
        evidence.input = tree.input(unsupported: unsupported)
        let languages = Set(unsupported.compactMap(\.unsupportedLanguage)).sorted().joined(separator: ", ")
        evidence.notes = ["Only language-independent rules were applied to files in \(languages)."]
        return evidence
    }
}

extension SourceTool {
    public var inputSchema: JSONValue {
        [
            "type": "object",
            "properties": [
                "target": [
                    "type": "string",
                    "description":
                        "a path in the workspace; '.' is its first root. A .zip, .tar or .tar.gz counts as a directory",
                ],
                "code": ["type": "string", "description": "source text, instead of a target"],
                "language": ["type": "string", "description": "of the code"],
                "filename": ["type": "string", "description": "of the code"],
            ],
            "oneOf": [["required": ["target"]], ["required": ["code"]]],
        ]
    }

    public func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        if try WebTool.address(arguments, limits) != nil { return .nothingToDo(name) }
        return try await context.examine(arguments) { tree, interrupt throws(AgentError) in
            var evidence = try examine(Sources(tree: tree, arguments: arguments, limits: limits, interrupt: interrupt))
            // "No findings" must not hide that files were not read. The report shows each note once.
            evidence.notes = tree.skipped.notes.filter { !evidence.notes.contains($0) } + evidence.notes
            return evidence
        }
    }
}
