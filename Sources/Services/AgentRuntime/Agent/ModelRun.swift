import AnalysisKit
import JSON
import Patches

/// The second half of an agent's run: a model works on the evidence and the files, and the result is composed.
struct ModelRun {
    /// The newest tool calls that a result lists.
    private static let listedCalls = 100

    let declaration: AgentDeclaration
    var input: AgentInput
    var context: AgentContext
    var gathered: GatheredEvidence

    mutating func result() async throws(AgentError) -> AgentResult {
        let percent = declaration.tools.count * 100 / (declaration.tools.count + 1)
        if context.reasoner == nil { try withoutFiles(because: "no provider is configured") }
        let plain = composed()
        // A model can write the file that the tools have missed, such as a project's first Dockerfile.
        let mayWrite =
            declaration.fileTools.contains(.writeFile) && declaration.writes(for: input)
            && gathered.runs.allSatisfy(\.ok)
        guard let reasoner = context.reasoner, plain.success || declaration.needsModel || mayWrite else {
            guard !declaration.needsModel else {
                throw .unavailable(
                    reason: "an agent with MCP tools needs a model, and no provider is configured", mayPass: false)
            }
            context.progress(AgentProgress(percent: percent, step: "composing"))
            return plain
        }
        return try await ask(reasoner, toImprove: plain, percent: percent)
    }

    /// Not inlined, so that a run without a model does not allocate this large async frame.
    @inline(never)
    private mutating func ask(_ reasoner: any Reasoner, toImprove plain: AgentResult, percent: Int)
        async throws(AgentError) -> AgentResult
    {
        if !declaration.needsModel { context.progress(AgentProgress(percent: percent, step: "reasoning")) }
        if !declaration.remoteTools.isEmpty { context.limits = context.limits.forToolLoop(turns: declaration.maxTurns) }
        let files = try await openFiles(for: reasoner)
        guard plain.success || declaration.needsModel || files?.session.listing.paths.isEmpty == false else {
            return plain
        }
        let prompt = ReasoningPrompt(declaration: declaration, input: input, limits: context.limits, files: files)
        let loop = ReasoningLoop(
            declaration: declaration, input: input, reasoner: reasoner, context: context, startPercent: percent,
            files: files?.session)
        let course = try await loop.run(prompt.request(evidence: gathered.evidence, deadline: context.deadline))
        if declaration.needsModel, let failure = course.failure, course.work.patch.files.isEmpty {
            throw .unavailable(reason: "no model answered: \(failure)", mayPass: !course.isRefused)
        }
        var result = try await result(of: course, files?.session)
        // The input can steer a model, so nothing that it does may change the counts that gates such as --fail-on read.
        result.findingCounts = plain.findingCounts
        return result
    }

    @inline(never)
    private func composed(models: String = "without a model") -> AgentResult {
        guard !declaration.tools.isEmpty else {
            var result = AgentResult(summary: "", output: "", provider: Synthesiser.provider)
            result.findings = Finding.ranked(gathered.evidence.flatMap(\.findings))
            result.notes = input.notes
            return result
        }
        return Synthesiser(declaration: declaration, limits: context.limits).compose(
            input: input, evidence: gathered.evidence, runs: gathered.runs, inBaseline: gathered.baselineIDs.count,
            models: models)
    }

    private mutating func openFiles(for reasoner: any Reasoner) async throws(AgentError) -> PromptFiles? {
        guard !declaration.fileTools.isEmpty else { return nil }
        var context = context
        if declaration.remoteTools.isEmpty {
            context.limits = context.limits.forFileTools(turns: context.source.turns)
            context.budgetMicroUSD = context.budgetMicroUSD ?? context.source.budgetMicroUSD
        }
        let documents = gathered.evidence.flatMap(\.documents)
        guard let access = InputAccess(input.declared(by: declaration), documents: documents, in: context) else {
            try withoutFiles(because: "the input has no files")
            return nil
        }
        let opened = try await ToolRefusal.catching { [declaration, input, gathered] in
            guard access.context.source.sendsSource else { throw ToolRefusal("agents.send_source is off") }
            guard reasoner.acceptsSourceText else { throw ToolRefusal("privacy.class needs a trusted provider") }
            let session = try await FileSession(access, for: declaration, input: input)
            let excerpts = try await session.excerpts(around: Finding.ranked(gathered.evidence.flatMap(\.findings)))
            return PromptFiles(session: session, excerpts: excerpts)
        }
        switch opened {
        case .failure(let reason):
            try withoutFiles(because: "\(reason)")
            input.notes.append("The model did not read the input: \(reason).")
            return nil
        case .success(let files):
            self.context = context
            if input.hasBaseline, files.session.changedLines == nil {
                input.notes.append(
                    "The baseline's files are not available, so the model was not told which lines changed.")
            }
            return files
        }
    }

    private mutating func withoutFiles(because reason: String) throws(AgentError) {
        if declaration.needsModel, declaration.remoteTools.isEmpty {
            throw .unavailable(reason: "the agent needs a model that reads the input, but \(reason)", mayPass: false)
        }
        if input.parameters[AgentDeclaration.fixParameter] == true {
            input.notes.append("No patch was written: \(reason).")
        }
    }

    private mutating func result(of course: ReasoningLoop.Course, _ files: FileSession?) async throws(AgentError)
        -> AgentResult
    {
        let work = course.work
        gathered.add(course.closer)
        gathered.mark(work.doubts)
        if let files, !work.findings.isEmpty { try await add(work.findings, from: files.access) }
        gathered.hideBaseline(of: input)
        input.notes += context.remoteTools.notes + course.notes
        var result = composed(models: course.participation)
        if let files, !work.patch.files.isEmpty {
            result.workSections.append(try await PatchReview(agent: declaration, session: files, work: work).markdown())
            result.artifacts.insert(
                Artifact(Patch.artifactName, mediaType: "text/x-diff", content: work.patch.text), at: 0)
        }
        if !work.citations.isEmpty {
            let lines = zip(1..., work.citations).map {
                "\n- Q\($0), \(SafeMarkdown.code($1.path)): \(SafeMarkdown.text($1.quote))"
            }
            result.workSections.append("## Checked quotes\n" + lines.joined())
        }
        let summary = result.summary
        result.apply(course, limits: context.limits)
        result.success = result.success || declaration.needsModel || !work.patch.files.isEmpty
        // The summary of a failed step is its error message.
        if !result.success { result.summary = summary }
        let calls = gathered.runs.count + course.callCount
        if calls > 0 {
            let succeeded = gathered.runs.count + course.runs.count(where: \.ok)
            result.qualityScore = Scores.rounded(result.qualityScore * Double(succeeded) / Double(calls))
        }
        result.tools = gathered.runs + course.runs.suffix(Self.listedCalls)
        return result
    }

    private mutating func add(_ findings: [ReportedFinding], from access: InputAccess) async throws(AgentError) {
        let imported = try await ToolRefusal.catching {
            try await access.run(InternalTools.importFindings, request: LinterReport.parsed(findings))
        }
        switch imported {
        case .success(let evidence): gathered.evidence.append(evidence)
        case .failure(let reason): input.uncheckedParts.append("the model's findings (\(reason))")
        }
    }
}
