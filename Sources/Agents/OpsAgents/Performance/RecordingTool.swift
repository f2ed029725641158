import AgentRuntime
import AnalysisKit
import JSON

/// A tool over files that tell what is slow: query plans, profiles and SQL. They are read once per run, then examined on
/// a tool thread.
///
/// A file belongs to the tools that recognise its content, whatever its name, so a folder may hold all kinds.
protocol RecordingTool: Tool {
    /// Blocks; asks `interrupt` between files.
    func examine(_ sources: Sources) throws(AgentError) -> Evidence
}

extension RecordingTool {
    var inputSchema: JSONValue {
        [
            "type": "object",
            "properties": [
                "target": ["type": "string", "description": "a file or directory in the workspace"],
                "data": ["type": "string", "description": "the content of a file, instead of a target"],
            ],
            "oneOf": [["required": ["target"]], ["required": ["data"]]],
        ]
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        guard let tree = try await context.recordings(for: arguments) else {
            return Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        }
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(Sources(tree: tree, arguments: arguments, limits: limits, interrupt: interrupt))
        }
    }

    /// Evidence about the files that this tool has recognised, still without findings.
    func evidence(about files: [SourceFile], of sources: Sources) -> Evidence {
        let examined = files.reduce(0) { $0 + $1.size }
        let unread = files.isEmpty ? 0 : sources.tree.coverage.seen - sources.tree.coverage.examined
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: examined, seen: examined + unread))
        if unread > 0 { evidence.notes = ["\(Grouped.count(unread)) bytes beyond the limit were not read."] }
        return evidence
    }
}

extension ToolContext {
    /// The files that `arguments` name; nil where they name an address.
    ///
    /// Profiles are longer than sources and have their own limit; of a longer file the beginning is read.
    func recordings(for arguments: JSONValue) async throws(AgentError) -> SourceTree? {
        let request: SourceRequest
        if let target = arguments["target"]?.stringValue {
            let named = try AgentTarget(target, as: [.workspacePath, .webAddress], limits: limits)
            guard case .path = named else { return nil }
            request = try SourceRequest(["target": .string(target)], limits: limits)
        } else if let data = arguments["data"]?.stringValue {
            request = try SourceRequest(["code": .string(data), "filename": "data"], limits: limits)
        } else {
            throw .invalidInput([FieldError(field: "target", message: "target or data is required")])
        }
        if let known = sources[request] { return known }
        let (workspace, limits) = (workspace, limits)
        let tree = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            switch request.origin {
            case .code(let text, _, let filename): return SourceTree(code: text, language: .text, filename: filename)
            case .target(let path):
                let streamed = caches[accessLogsOf: path]
                if streamed[try workspace.resolve(path).shown] != nil {
                    return SourceTree(name: path, files: [], skipped: Skipped())
                }
                if let long = try SourceTree.beginning(of: path, in: workspace, limit: limits.ops.recordingBytes) {
                    return long
                }
                var widened = limits
                widened.fileBytes = limits.ops.recordingBytes
                var tree = try SourceReader.read(path, in: workspace, limits: widened, interrupt: interrupt)
                tree.removeStreamed(streamed, fileBytes: widened.fileBytes)
                return tree
            }
        }
        sources[request] = tree
        return tree
    }
}

extension SourceTree {
    /// The first lines of a file that is longer than `limit` bytes; nil for any other target.
    fileprivate static func beginning(
        of target: String, in workspace: Workspace, limit: Int
    ) throws(AgentError) -> SourceTree? {
        let opened = try workspace.open(target)
        guard opened.kind == .file, opened.size > limit, !SourceReader.isArchive(target) else { return nil }
        guard var bytes = opened.descriptor.read(limit: limit) else {
            throw .unreadable(path: target, reason: SystemError.last)
        }
        if let end = bytes.lastIndex(of: Ascii.newline) { bytes.removeSubrange((end + 1)...) }
        var skipped = Skipped()
        skipped.beyondLimitsBytes = opened.size - bytes.count
        let file = SourceFile(path: opened.path.shown, bytes: bytes, language: .text)
        return SourceTree(name: file.path, files: [file], skipped: skipped, path: opened.path)
    }
}
