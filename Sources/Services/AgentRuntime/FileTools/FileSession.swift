import AnalysisKit
import JSON
import Patches

/// Serves the file tools of one step's model.
struct FileSession: Sendable {
    struct Response {
        let text: String
        var change: FileWork.Change?
    }

    let access: InputAccess
    let tools: [FileTool]
    let commands: [SandboxCommand]
    let listing: ListQuery.Response
    /// The output of each test command without the patch.
    let unpatchedTests = RunCache<String, Result<TestOutput, ToolRefusal>>()
    /// By path; nil if no earlier version of the input is available.
    private(set) var changedLines: [String: [ClosedRange<Int>]]?

    var context: AgentContext { access.context }
    var canWrite: Bool { tools.contains(.writeFile) || tools.contains(.editFile) }
    var definitions: [ReasoningTool] { tools.map { $0.definition(commands: commands.map(\.name)) } }

    init(_ access: InputAccess, for agent: AgentDeclaration, input: AgentInput) async throws {
        self.access = access
        let writes = agent.writes(for: input) && !access.hasDocuments
        let allowed = agent.fileTools.filter { writes || !FileTool.writing.contains($0) }
        let commands = allowed.contains(.runCommand) ? access.context.sandbox?.commands(for: agent.id) ?? [] : []
        self.commands = commands
        tools = allowed.filter { $0 != .runCommand || !commands.isEmpty }
        listing = try await access.ask(ListQuery())
        guard let base = input.baseTarget else { return }
        let changes = try await ToolRefusal.catching { try await access.ask(ChangesQuery(baseTarget: base)) }
        changedLines = try? changes.get()
    }

    func call(
        _ tool: FileTool, _ arguments: FileToolArguments, work: FileWork, knownFindings: Set<String>
    ) async throws -> Response {
        switch tool {
        case .listFiles:
            let query = ListQuery(directory: arguments["path"], newFiles: work.patch.files.filter(\.isNew).map(\.path))
            return Response(text: Self.describe(try await access.ask(query)))
        case .readFile: return Response(text: try await read(arguments, work.patch))
        case .searchFiles: return Response(text: try await search(arguments, work.patch))
        case .addFinding: return try await addFinding(arguments)
        case .doubtFinding:
            let id = try arguments.text("id")
            guard knownFindings.contains(id) else { throw ToolRefusal("no finding has this id") }
            let reason = Self.prose(try arguments.text("reason"))
            return Response(text: "Marked as doubtful.", change: .doubt(id: id, reason: reason))
        case .cite: return try await cite(arguments, number: work.citations.count + 1)
        case .writeFile, .editFile: return try await write(arguments, isEdit: tool == .editFile, to: work.patch)
        case .runCommand: return try await runCommand(named: arguments.text("name"), on: work.patch)
        }
    }

    /// The file as the input has it.
    func original(_ arguments: FileToolArguments) async throws -> ReadQuery.File {
        guard var file = try await access.ask(ReadQuery(paths: [arguments.text("path")])).first else {
            throw ToolRefusal("the file cannot be read")
        }
        file.text = file.text?.redacted(by: context.source.redact)
        return file
    }

    /// The masked lines of the file with the model's changes.
    func lines(of file: ReadQuery.File, with patch: Patch) throws -> [TextLine] {
        let original = file.text.map { Array($0.text.utf8) }
        guard let bytes = try patch[file.path]?.applied(to: original) ?? original else {
            throw ToolRefusal("'\(file.path)' does not exist")
        }
        return bytes.textLines
    }
}
