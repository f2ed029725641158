public import AnalysisKit
public import JSON

/// What file tools are asked to look at: a path, or code that came with the task.
public struct SourceRequest: Hashable, Sendable {
    public enum Origin: Hashable, Sendable {
        case target(String)
        case code(String, language: Language?, filename: String?)
    }

    public var origin: Origin

    /// - Throws: `invalidInput`, naming the argument.
    public init(_ arguments: JSONValue, limits: Limits) throws(AgentError) {
        if let target = arguments["target"] {
            guard let path = target.stringValue, path.utf8.count <= limits.targetBytes else {
                throw .invalidInput([FieldError(field: "target", message: "must be a path")])
            }
            origin = .target(path)
            return
        }
        guard let code = arguments["code"]?.stringValue else {
            throw .invalidInput([FieldError(field: "target", message: "target or code is required")])
        }
        guard code.utf8.count <= limits.codeBytes else {
            let message = "is longer than \(limits.codeBytes) bytes"
            throw .invalidInput([FieldError(field: "code", message: message)])
        }
        var language: Language?
        if let name = arguments["language"]?.stringValue {
            language = Language(name: name)
            guard language != nil else {
                throw .invalidInput([FieldError(field: "language", message: "'\(name)' is not known")])
            }
        }
        origin = .code(code, language: language, filename: arguments["filename"]?.stringValue)
    }

    /// Blocks.
    func read(
        in workspace: Workspace, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> SourceTree {
        switch origin {
        case .target(let path):
            return try SourceReader.read(path, in: workspace, limits: limits, interrupt: interrupt)
        case .code(let code, let language, let filename):
            return SourceTree(code: code, language: language, filename: filename)
        }
    }
}

extension ToolContext {
    /// The sources that `arguments` name, read on a tool thread, once per run.
    public func sources(for arguments: JSONValue) async throws(AgentError) -> SourceTree {
        try await examine(arguments) { tree, _ throws(AgentError) in tree }
    }

    /// Runs `body` over the named sources on a tool thread, which reads them first if no tool of this run has.
    public func examine<Value: Sendable>(
        _ arguments: JSONValue,
        _ body: @escaping @Sendable (SourceTree, Interrupt) throws(AgentError) -> Value
    ) async throws(AgentError) -> Value {
        let request = try SourceRequest(arguments, limits: limits)
        let (workspace, limits, sources) = (workspace, limits, sources)
        return try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            if let known = sources[request] { return try body(known, interrupt) }
            let tree = try request.read(in: workspace, limits: limits, interrupt: interrupt)
            sources[request] = tree
            return try body(tree, interrupt)
        }
    }
}

extension SourceTree {
    /// Code that came with a task, as one file.
    public init(code: String, language: Language?, filename: String?) {
        let bytes = Array(code.utf8)
        let known = language ?? filename.flatMap { Language.told(by: $0, bytes) } ?? Language.guess(from: bytes)
        let file = SourceFile(path: filename ?? known.exampleFilename, bytes: bytes, language: known)
        self.init(name: file.path, files: bytes.isEmpty ? [] : [file], skipped: Skipped(), path: nil)
    }
}
