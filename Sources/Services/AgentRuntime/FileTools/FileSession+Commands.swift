import AnalysisKit
import Patches

extension FileSession {
    func runCommand(named name: String, on patch: Patch) async throws -> Response {
        guard let command = commands.first(where: { $0.name == name }) else {
            throw ToolRefusal("the commands are: \(commands.map(\.name).joined(separator: ", "))")
        }
        guard let output = try await maskedOutput(of: command, on: patch) else {
            throw ToolRefusal("the input has no files for this command")
        }
        let tail = String(decoding: output.text.utf8.suffix(context.limits.toolResultBytes / 2), as: UTF8.self)
        let text = "Exit status \(output.status).\n" + ReasoningPrompt.quoted(result: tail, isError: output.status != 0)
        guard command.output == .tests else { return Response(text: text) }
        let tests = TestOutput(output.text, status: output.status)
        if patch.files.isEmpty { unpatchedTests[name] = .success(tests) }
        let run = TestRun(name, tests, before: try await unpatchedOutput(of: command))
        return Response(text: text + (patch.files.isEmpty ? "" : run.advice), change: .tests(run))
    }

    /// Nil if the command does not finish without the patch, which may be what the patch corrects.
    private func unpatchedOutput(of command: SandboxCommand) async throws -> TestOutput? {
        if let known = unpatchedTests[command.name] { return try? known.get() }
        let result = try await ToolRefusal.catching {
            let output = try await maskedOutput(of: command, on: Patch())
            return TestOutput(output?.text ?? "", status: output?.status ?? 0)
        }
        unpatchedTests[command.name] = result
        return try? result.get()
    }

    private func maskedOutput(of command: SandboxCommand, on patch: Patch) async throws -> Sandbox.Output? {
        let options = InputCopy.Options(includesLibraries: !command.isLinter, overwritesSecrets: true)
        let output = try await access.withCopy(applying: patch, options: options) {
            try await context.sandbox?.run(command, on: $0, paths: $1.paths, deadline: context.deadline)
        }
        guard let output else { return nil }
        let query = OutputQuery(
            text: output.text, isSARIF: command.output == .sarif, changedPaths: patch.files.map(\.path))
        return Sandbox.Output(text: context.source.redact(try await access.ask(query)), status: output.status)
    }
}

/// Masks the output of a command. Of a SARIF report it lists the findings in the changed files, or else all.
struct OutputQuery: InputQuery {
    private static let mostFindings = 100

    let text: String
    let isSARIF: Bool
    let changedPaths: [String]

    func run(on input: InputFiles, in context: ToolContext) throws -> String {
        MaskedText(Array((isSARIF ? try findingLines() : text).utf8), path: "output").text
    }

    private func findingLines() throws -> String {
        let findings = try SARIFRun.read(Array(text.utf8)).findings.filter {
            changedPaths.isEmpty || changedPaths.contains(where: $0.path.hasSuffix)
        }
        return findings.sorted { $0.severity < $1.severity }.prefix(Self.mostFindings).map {
            let path = $0.path.removingPrefix(Sandbox.workingDirectory + "/")
            return "\(path):\($0.line): \($0.severity.rawValue): \($0.title) [\($0.rule)]\n"
        }.joined()
    }
}
