import AgentRuntime
import AnalysisKit
import JSON

/// A tool that streams log files. It recognises them by their content, so a directory may hold all kinds.
protocol LogTool: Tool {
    /// Blocks.
    func examine(_ sources: LogSources) throws(AgentError) -> Evidence
}

/// What a `LogTool` works on.
struct LogSources {
    let arguments: JSONValue
    let workspace: Workspace
    let limits: Limits
    let interrupt: Interrupt
    let caches: RunCaches

    /// See `InputWalk.run`.
    func forEachFile(_ visit: @escaping InputWalk.Visitor) throws(AgentError) -> InputWalk.Omissions {
        guard let target = arguments["target"]?.stringValue else {
            let data = Array((arguments["data"]?.stringValue ?? "").utf8)
            _ = try visit(InputFile(data, named: "data", limits: limits, interrupt: interrupt), true)
            return InputWalk.Omissions()
        }
        return try InputWalk.run(
            target, in: workspace, limits: limits, interrupt: interrupt, wants: Self.mayBeLog, visit: visit)
    }

    /// Source code and documentation only quote logs.
    private static func mayBeLog(_ path: String) -> Bool {
        guard let language = Language.told(by: path, []) else { return true }
        return !language.isProgramming && language != .markdown
    }
}

extension RunCaches {
    private struct AccessLogs: Hashable { let target: String }

    /// The stored sizes of the files of a target that hold access logs and little else, by path.
    subscript(accessLogsOf target: String) -> [String: Int] {
        get { (cache() as RunCache<AccessLogs, [String: Int]>)[AccessLogs(target: target)] ?? [:] }
        set { (cache() as RunCache<AccessLogs, [String: Int]>)[AccessLogs(target: target)] = newValue }
    }
}

extension LogTool {
    var inputSchema: JSONValue {
        [
            "type": "object",
            "properties": [
                "target": ["type": "string", "description": "a log, or a directory or archive of logs"],
                "data": ["type": "string", "description": "the content of a log, instead of a target"],
            ],
            "oneOf": [["required": ["target"]], ["required": ["data"]]],
        ]
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let (workspace, limits) = (context.workspace, context.limits)
        if let target = arguments["target"]?.stringValue {
            guard case .path = try AgentTarget(target, as: [.workspacePath, .webAddress], limits: limits) else {
                return .nothingToDo(name)
            }
        } else if arguments["data"]?.stringValue == nil {
            throw AgentError.invalidInput([FieldError(field: "target", message: "target or data is required")])
        }
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(
                LogSources(
                    arguments: arguments, workspace: workspace, limits: limits, interrupt: interrupt,
                    caches: context.caches))
        }
    }
}
