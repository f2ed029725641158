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
        gathered.hide(input.baseline)
        var result = try await compose(&gathered, for: input, in: context)
        result.tools = gathered.runs
        result.durationSeconds = (ContinuousClock.now - started).seconds
        context.progress(AgentProgress(percent: 100, step: "done"))
        return result.redacted(by: context.redact).fitted(to: context.limits)
    }

    private static let paths = PathResolver()

    private struct Gathered {
        var evidence: [Evidence] = []
        var runs: [ToolRun] = []
        /// The ids of the findings that the baseline has.
        var baselineIDs: [String] = []

        mutating func hide(_ baseline: Set<String>) {
            guard !baseline.isEmpty else { return }
            for place in evidence.indices {
                baselineIDs += evidence[place].findings.filter { baseline.contains($0.fingerprint) }.map(\.id)
                evidence[place].findings.removeAll { baseline.contains($0.fingerprint) }
            }
        }

        /// What a tool has found when it looked closer, and not before.
        mutating func add(_ closer: [(tool: ToolName, findings: [Finding])]) {
            guard !closer.isEmpty else { return }
            var known = Set(evidence.flatMap { $0.findings.map(\.id) + $0.suppressedIDs } + baselineIDs)
            for more in closer {
                guard let place = evidence.firstIndex(where: { $0.tool == more.tool }) else { continue }
                evidence[place].findings += more.findings.filter { known.insert($0.id).inserted }
            }
        }
    }

    private func gather(_ input: AgentInput, in context: AgentContext) async throws(AgentError) -> Gathered {
        guard !declaration.tools.isEmpty else { return Gathered() }
        // Composing takes the last share of the bar.
        let (names, shares) = (declaration.tools.map(\.name.rawValue), declaration.tools.count + 1)
        let session = ToolSession(deadline: context.deadline, effects: context.effects) { place in
            context.progress(AgentProgress(percent: place * 100 / shares, step: names[place]))
        }
        var input = input.declared(by: declaration)
        // An agent without this parameter, such as a custom one, reports all that its tools find.
        if !declaration.declares("include_info") { input.parameters["include_info"] = true }
        let outcomes = try await context.tools.run(declaration.tools, input.arguments, in: session)
        return Gathered(evidence: outcomes.compactMap(\.evidence), runs: outcomes.map(\.run))
    }

    private func compose(
        _ gathered: inout Gathered, for input: AgentInput, in context: AgentContext
    ) async throws(AgentError) -> AgentResult {
        let share = declaration.tools.count * 100 / (declaration.tools.count + 1)
        guard declaration.remoteTools.isEmpty else {
            return try await runToolLoop(&gathered, for: input, in: context, startPercent: share)
        }
        let synthesiser = Synthesiser(declaration: declaration, limits: context.limits)
        let result = synthesiser.compose(
            input: input, evidence: gathered.evidence, runs: gathered.runs, inBaseline: gathered.baselineIDs.count)
        guard let reasoner = context.reasoner, result.success else {
            context.progress(AgentProgress(percent: share, step: "composing"))
            return result
        }
        context.progress(AgentProgress(percent: share, step: "reasoning"))
        let prompt = ReasoningPrompt(declaration: declaration, input: input, limits: context.limits)
        let loop = ReasoningLoop(declaration: declaration, input: input, reasoner: reasoner, context: context, startPercent: share)
        let course = try await loop.run(prompt.request(evidence: gathered.evidence, deadline: context.deadline))
        gathered.add(course.closer)
        gathered.hide(input.baseline)
        var reasoned = synthesiser.compose(
            input: input, evidence: gathered.evidence, runs: gathered.runs, inBaseline: gathered.baselineIDs.count,
            models: course.participation)
        gathered.runs += course.runs
        reasoned.apply(course, limits: context.limits)
        return reasoned
    }

    /// An agent with MCP tools has no result without its model.
    private func runToolLoop(
        _ gathered: inout Gathered, for input: AgentInput, in context: AgentContext, startPercent: Int
    ) async throws(AgentError) -> AgentResult {
        guard let reasoner = context.reasoner else {
            throw .unavailable(reason: "an agent with MCP tools needs a model, and no provider is configured", mayPass: false)
        }
        var context = context
        context.limits = context.limits.forToolLoop(turns: declaration.maxTurns)
        let prompt = ReasoningPrompt(declaration: declaration, input: input, limits: context.limits)
        let loop = ReasoningLoop(
            declaration: declaration, input: input, reasoner: reasoner, context: context, startPercent: startPercent)
        let course = try await loop.run(prompt.request(evidence: gathered.evidence, deadline: context.deadline))
        if let failure = course.failure {
            throw .unavailable(reason: "no model answered: \(failure)", mayPass: !course.isRefused)
        }
        gathered.add(course.closer)
        gathered.hide(input.baseline)
        var result =
            declaration.tools.isEmpty
            ? AgentResult(summary: "", output: "", provider: course.provider)
            : Synthesiser(declaration: declaration, limits: context.limits).compose(
                input: input, evidence: gathered.evidence, runs: gathered.runs, inBaseline: gathered.baselineIDs.count)
        result.apply(course, limits: context.limits)
        result.success = true
        result.notes += context.remoteTools.notes
        if course.isTruncated { result.notes.append("The model's answer was cut off at the token limit.") }
        gathered.runs += course.runs.suffix(Self.listedCalls)
        return result
    }

    /// The newest tool calls that a result lists.
    private static let listedCalls: Int = 100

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
