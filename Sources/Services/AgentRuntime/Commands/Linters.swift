import AnalysisKit
import JSON
import Patches
import TextEncoding

/// Collects the findings of other linters: those that run in the sandbox, and a report that comes with the task.
struct Linters {
    private let commands: [SandboxCommand]
    private let access: InputAccess

    init(_ agent: AgentDeclaration, _ access: InputAccess) {
        self.access = access
        commands = (access.context.sandbox?.commands(for: agent.id) ?? []).filter {
            $0.isLinter && (!$0.agents.isEmpty || agent.declares(AgentDeclaration.sarifParameter))
        }
    }

    func run() async throws(AgentError) -> [ToolOutcome] {
        let given = try await givenReport()
        guard !commands.isEmpty else { return given }
        let result = try await ToolRefusal.catching {
            try await access.withCopy(applying: Patch()) { try await run(on: $0, paths: $1.paths) }
        }
        switch result {
        case .success(let outcomes): return given + outcomes
        case .failure(let error):
            return given
                + commands.map { ToolOutcome(ToolName(rawValue: $0.name), failure: "\(error)", durationSeconds: 0) }
        }
    }

    func run(on directory: String, paths: [String: [String]]) async throws(AgentError) -> [ToolOutcome] {
        var outcomes: [ToolOutcome] = []
        for command in commands {
            outcomes += try await outcome(of: command.name) { try await run(command, on: directory, paths: paths) }
        }
        return outcomes
    }

    private func run(_ command: SandboxCommand, on directory: String, paths: [String: [String]]) async throws
        -> Evidence?
    {
        let context = access.context
        guard
            let output = try await context.sandbox?.run(
                command, on: directory, paths: paths, deadline: context.deadline)
        else { return nil }
        var failure: ToolRefusal {
            ToolRefusal(
                "exit status \(output.status): \(SecretScanner.masked(output.text).trimmed.shortened(toBytes: 200))")
        }
        guard command.output == .gcc || Self.isJSON(output.text) else { throw failure }
        let report = command.output == .gcc ? LinterReport.gcc(output.text, tool: command.name) : .sarif(output.text)
        let evidence = try await access.run(InternalTools.importFindings, request: report, directory: directory)
        // Linters also use the exit status to say that they have found something.
        let isEmpty = evidence.findings.isEmpty && evidence.suppressedIDs.isEmpty
        if command.output == .gcc, output.status != 0, isEmpty { throw failure }
        return evidence
    }

    private func givenReport() async throws(AgentError) -> [ToolOutcome] {
        let name = AgentDeclaration.sarifParameter
        guard let text = access.arguments[name]?.stringValue else { return [] }
        let report = Self.isJSON(text) ? LinterReport.sarif(text) : .sarifFile(path: text)
        let outcomes = try await outcome(of: name) {
            try await access.run(InternalTools.importFindings, request: report)
        }
        if let error = outcomes.first?.run.error {
            throw .invalidInput([FieldError(field: "parameters.\(name)", message: error)])
        }
        return outcomes
    }

    private static func isJSON(_ text: String) -> Bool {
        text.removingPrefix(FileRevision.byteOrderMark).first { !$0.isWhitespace } == "{"
    }

    private func outcome(of name: String, _ body: () async throws -> Evidence?) async throws(AgentError)
        -> [ToolOutcome]
    {
        let tool = ToolName(rawValue: name)
        let start = ContinuousClock.now
        let result = try await ToolRefusal.catching(body)
        let seconds = (ContinuousClock.now - start).seconds
        switch result {
        case .failure(let error): return [ToolOutcome(tool, failure: "\(error)", durationSeconds: seconds)]
        case .success(let evidence):
            guard var evidence else { return [] }
            evidence.tool = tool
            return [ToolOutcome(evidence, of: tool, durationSeconds: seconds)]
        }
    }
}
