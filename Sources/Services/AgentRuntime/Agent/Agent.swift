public import AnalysisKit
import JSON

/// The executor that all agents share: tools first, model second.
///
/// It runs the declaration's tools one after the other, then has the evidence composed into a result: by the reasoner
/// where one is given and answers well, else by the `Synthesiser`. It holds no state and may run many inputs at once.
public struct Agent: Sendable {
    public let declaration: AgentDeclaration

    public init(_ declaration: AgentDeclaration) {
        self.declaration = declaration
    }

    /// Does the work. Nothing is left running when it returns or throws.
    ///
    /// A tool that fails is recorded in `AgentResult.tools` and costs quality; `success` is false where nothing at all
    /// could be examined.
    /// - Throws: `invalidInput`, `outsideWorkspace`, `targetNotFound`, `cancelled`, `deadlineExceeded`, `shutDown`.
    public func run(_ input: AgentInput, in context: AgentContext) async throws(AgentError) -> AgentResult {
        let started = ContinuousClock.now
        guard let workspace = await Self.paths.prepare(context.workspace, for: input.target) else {
            try Self.checkTime(context.deadline)
            throw .unavailable(reason: "the workspace's file system is not responding", mayPass: true)
        }
        let problems = declaration.validate(input, in: workspace, limits: context.limits)
        guard problems.isEmpty else { throw .invalidInput(problems) }

        var gathered = try await gather(input, in: context)
        gathered.hideBaseline(of: input)
        var run = ModelRun(declaration: declaration, input: input, context: context, gathered: gathered)
        var result = try await run.result()
        for evidence in gathered.evidence where result.success && !evidence.headline.isEmpty {
            let caveat = declaration.caveats[evidence.tool]
            result.summary = result.summary.followed(by: caveat, limitBytes: context.limits.summaryBytes)
        }
        result.durationSeconds = (ContinuousClock.now - started).seconds
        context.progress(AgentProgress(percent: 100, step: "done"))
        return result.redacted(by: context.redact).fitted(to: context.limits, spareBytes: context.spareResultBytes)
    }

    private static let paths = PathResolver()

    private func gather(_ input: AgentInput, in context: AgentContext) async throws(AgentError) -> GatheredEvidence {
        guard !declaration.tools.isEmpty else { return GatheredEvidence() }
        // Composing takes the last share of the bar.
        let (names, shares) = (declaration.tools.map(\.name.rawValue), declaration.tools.count + 1)
        let session = ToolSession(deadline: context.deadline, effects: context.effects) {
            [progress = context.progress] place in
            progress(AgentProgress(percent: place * 100 / shares, step: names[place]))
        }
        var input = input.declared(by: declaration)
        // An agent without this parameter, such as a custom one, reports all that its tools find.
        if !declaration.declares("include_info") { input.parameters["include_info"] = true }
        let outcomes = try await context.tools.run(declaration.tools, input.arguments, in: session)
        var gathered = GatheredEvidence()
        for outcome in outcomes { gathered.add(outcome) }
        guard context.sandbox != nil || input.parameters[AgentDeclaration.sarifParameter] != nil else {
            return gathered
        }
        return try await addingLinters(to: gathered, input, in: context)
    }

    /// Not inlined, so that a run without linters does not allocate this large async frame.
    @inline(never)
    private func addingLinters(to evidence: GatheredEvidence, _ input: AgentInput, in context: AgentContext)
        async throws(AgentError) -> GatheredEvidence
    {
        var gathered = evidence
        guard let access = InputAccess(input, in: context) else {
            guard input.parameters[AgentDeclaration.sarifParameter] != nil else { return gathered }
            throw .invalidInput([FieldError(field: "parameters.sarif", message: "needs a target with files")])
        }
        let files = gathered.evidence.compactMap(\.input?.filesRead).max() ?? 0
        var known = gathered.evidence.flatMap(\.findings)
        for var outcome in try await Linters(declaration, access).run() {
            let unfolded = outcome.evidence?.findings ?? []
            outcome.evidence?.condense(
                known: known, includesInfo: input.parameters["include_info"]?.boolValue, inputFiles: files)
            known += unfolded
            gathered.add(outcome)
        }
        return gathered
    }

    static func checkTime(_ deadline: ContinuousClock.Instant?) throws(AgentError) {
        if Task.isCancelled { throw .cancelled }
        if let deadline, ContinuousClock.now >= deadline { throw .deadlineExceeded }
    }
}

extension Duration {
    /// In seconds, to the microsecond.
    public var seconds: Double {
        let (seconds, attoseconds) = components
        return Double(seconds) + Double(attoseconds / 1_000_000_000_000) / 1_000_000
    }
}
