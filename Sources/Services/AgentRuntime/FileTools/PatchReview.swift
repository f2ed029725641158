import AnalysisKit
import JSON
import Patches

/// The part of a report that says what a patch changes, which findings it removes and adds, and which tests have run.
struct PatchReview {
    private static let listedItems = 10

    let agent: AgentDeclaration
    let session: FileSession
    let work: FileWork

    func markdown() async throws(AgentError) -> String {
        let files = work.patch.files.map { file in
            let remarks = (file.isNew ? ", new" : "") + (PatchPath.isCIFile(file.path) ? ", **CI configuration**" : "")
            return "\(SafeMarkdown.code(file.path)): +\(file.addedLines.count) -\(file.removedLines.count)\(remarks)"
        }
        var parts = ["## Changes", Self.list("`\(Patch.artifactName)` changes", "file", files)]
        switch try await ToolRefusal.catching(compareFindings) {
        case .success(let comparison): parts += comparison
        case .failure(let error): parts.append("The tools could not check the patch: \(SafeMarkdown.text("\(error)")).")
        }
        let runs = work.testRuns.sorted { $0.key < $1.key }.map(\.value.markdown)
        let hasCommand = session.commands.contains { $0.output == .tests }
        parts += runs.isEmpty ? ["The tests were not run\(hasCommand ? "" : ": no test command is configured")."] : runs
        return parts.joined(separator: "\n\n")
    }

    /// Both runs read a copy, so that what a copy lacks, such as the git history, does not look like an effect.
    private func compareFindings() async throws -> [String] {
        let before = try await findings(applying: Patch())
        let after = try await findings(applying: work.patch)
        if let failed = after.failures.first(where: { before.failures[$0.key] == nil }) {
            throw ToolRefusal("\(failed.key) fails after it: \(failed.value)")
        }
        guard after.hasTools else { throw ToolRefusal("the agent has none") }
        let comparison = FindingComparison(before: before.findings, after: after.findings, patch: work.patch)
        func list(_ verb: String, _ findings: [Finding]) -> String {
            let items = findings.map {
                "**\($0.severity.rawValue)** · \(SafeMarkdown.text($0.title)) — \(SafeMarkdown.code("\($0.location)"))"
            }
            return Self.list("The patch \(verb)", "finding", items)
        }
        var parts = [list("removes", comparison.removed), list("adds", comparison.added)]
        if !comparison.changed.isEmpty { parts.append(list("changes", comparison.changed)) }
        if after.suppressed > before.suppressed {
            parts.append("**It suppresses \(Grouped.many(after.suppressed - before.suppressed, "finding")).**")
        }
        let unchecked = after.failures.keys.map(\.rawValue) + after.unchecked.subtracting(before.unchecked)
        return parts + unchecked.sorted().prefix(Self.listedItems).map { "Not checked: \(SafeMarkdown.text($0))." }
    }

    private struct Run {
        let hasTools: Bool
        var findings: [Finding] = []
        var suppressed = 0
        var unchecked: Set<String> = []
        var failures: [ToolName: String] = [:]
    }

    private func findings(applying patch: Patch) async throws -> Run {
        try await session.access.withCopy(applying: patch) { directory, copy in
            // A model has written these files, so no tool may call an address that they name.
            var arguments = session.access.arguments.objectValue ?? [:]
            for name in InputFiles.inlineParameters + ["server"] { arguments[name] = nil }
            arguments["follow_links"] = false
            arguments["include_info"] = true
            arguments[Sources.unfoldedArgument] = true
            arguments["target"] = .string(copy.target)
            let tools = agent.tools.filter { !$0.hasEffects }
            var outcomes = try await session.access.run(tools, JSONValue(members: arguments), directory: directory)
            if let access = InputAccess(AgentInput(target: directory), in: session.context) {
                outcomes += try await Linters(agent, access).run(on: directory, paths: copy.paths)
            }
            func relative(_ text: String) -> String {
                text.replacing(directory + "/", with: "").replacing(directory, with: ".")
            }
            var run = Run(hasTools: !outcomes.isEmpty)
            for outcome in outcomes {
                run.failures[outcome.run.name] = outcome.run.error.map(relative)
                guard let evidence = outcome.evidence else { continue }
                run.findings += evidence.findings.mappingTexts(relative)
                run.suppressed += evidence.suppressedIDs.count
                run.unchecked.formUnion(evidence.uncheckedParts.map(relative))
            }
            return run
        }
    }

    private static func list(_ opening: String, _ noun: String, _ items: [String]) -> String {
        guard !items.isEmpty else { return "\(opening) no \(noun)s." }
        let rest = items.count > listedItems ? ["and \(items.count - listedItems) more"] : []
        return "\(opening) \(Grouped.many(items.count, noun)):\n"
            + (items.prefix(listedItems) + rest).map { "\n- \($0)" }.joined()
    }
}
