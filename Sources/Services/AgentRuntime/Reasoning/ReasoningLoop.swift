import AnalysisKit

/// Asks a reasoner until it has answered: it may look closer with the agent's own tools first, and may correct an answer once.
///
/// Bounded in rounds, calls, bytes and tokens (`Limits`), and by the run's deadline.
struct ReasoningLoop {
    let declaration: AgentDeclaration
    let input: AgentInput
    let reasoner: any Reasoner
    let context: AgentContext
    /// The progress that the run has reported before the loop.
    let startPercent: Int

    /// How an attempt has ended whose answer cannot be used.
    private static let malformed = "malformed_answer"

    /// What all rounds together have brought.
    struct Course: Sendable {
        var reply: ReasoningReply?
        /// Why there is no reply, in the provider's or our own words.
        var failure: String?
        /// Whether a model responded, but nothing that it said could be used.
        var isRejected = false
        /// Whether the request itself was refused, so that another attempt would be too.
        var isRefused = false
        var isTruncated = false
        var provider = ""
        var model = ""
        var attempts: [ProviderAttempt] = []
        var tokens = TokenCount()
        var costMicroUSD: Int64 = 0
        var flags: [String]
        /// What the tools found when they looked closer.
        var closer: [(tool: ToolName, findings: [Finding])] = []
        var runs: [ToolRun] = []
        /// The ids that the reply may refer to.
        var knownFindings: Set<String>

        /// How models took part in the report that the synthesiser composes.
        var participation: String {
            guard reply == nil, !attempts.isEmpty else { return "without a model" }
            var asked: [String] = []
            for attempt in attempts {
                let end = attempt.outcome == ReasoningLoop.malformed ? attempt.error ?? "" : attempt.outcome
                if !asked.contains("\(attempt.provider): \(end)") { asked.append("\(attempt.provider): \(end)") }
            }
            return "without model output, after calling providers (\(asked.suffix(3).joined(separator: "; ")))"
        }

        fileprivate mutating func add(_ outcome: ReasoningOutcome) {
            attempts += outcome.attempts
            tokens.input += outcome.tokens.input
            tokens.output += outcome.tokens.output
            costMicroUSD += outcome.costMicroUSD
        }

        fileprivate mutating func add(_ result: CallResult) {
            if let flag = result.flag { self.flag(flag) }
            guard let run = result.run else { return }
            runs.append(run)
            knownFindings.formUnion(result.findings.map(\.id))
            if !result.findings.isEmpty { closer.append((run.name, result.findings)) }
        }

        fileprivate mutating func flag(_ name: String) {
            if !flags.contains(name) { flags.append(name) }
        }
    }

    /// - Throws: what ends the run: `cancelled`, `deadlineExceeded`, `shutDown`.
    func run(_ question: ReasoningRequest) async throws(AgentError) -> Course {
        let limits = context.limits
        var request = question
        request.tools =
            callableTools.map { ReasoningTool(name: $0.name.rawValue, summary: $0.summary, schema: narrowedArguments.schema) }
            + context.remoteTools.tools.map { ReasoningTool(name: $0.modelName, summary: $0.summary, schema: $0.schema) }
        var course = Course(flags: question.flags, knownFindings: question.knownFindings)
        var (rounds, hasObjected) = (0, false)
        while true {
            let isWithinTokens = course.tokens.input + course.tokens.output < limits.reasoningTokens
            request.mayCall =
                !hasObjected && rounds < limits.reasoningRounds && isWithinTokens && !request.tools.isEmpty
            // A turn that the loop continues from is a checkpoint. The last one is committed with the step's result.
            let turn = "turn.\(request.turns.count + 1)"
            let saved = try await context.checkpoints?.read(turn, as: ReasoningOutcome.self)
            let outcome = if let saved { saved } else { await reasoner.reason(request) }
            course.add(outcome)
            try Agent.checkTime(context.deadline)
            guard let answer = outcome.answer else {
                let errors = Dictionary(outcome.attempts.map { ($0.provider, $0.error ?? $0.outcome) }) { first, _ in
                    first
                }
                let reasons = errors.sorted { $0.key < $1.key }.prefix(3).map { "\($0): \($1)" }.joined(separator: "; ")
                course.isRefused = outcome.refusal != nil
                course.failure = outcome.refusal ?? (reasons.isEmpty ? "no time was left to call a provider" : reasons)
                return course
            }
            if request.mayCall, !answer.calls.isEmpty {
                rounds += 1
                let calls = Array(answer.calls.prefix(limits.reasoningCalls))
                var results: [String] = []
                if saved == nil { try await save(turn, outcome) }
                for (place, call) in calls.enumerated() {
                    context.progress(AgentProgress(percent: startPercent, step: call.tool.shortened(toBytes: 64).printable))
                    let result = try await result(of: call, named: "\(turn).call.\(place + 1)")
                    course.add(result)
                    results.append(result.text)
                }
                request.turns.append(.calls(calls, results: results, reasoning: answer.reasoning))
                continue
            }
            let reason: String
            do throws(ReasoningReply.Misfit) {
                let reply =
                    try hasRemoteTools ? ReasoningReply(plain: answer.text) : ReasoningReply(text: answer.text, limits: limits)
                if !reply.keyFindings.allSatisfy(course.knownFindings.contains) { course.flag("unknown_finding_cited") }
                if !hasRemoteTools { try reply.check(citing: course.knownFindings, instruction: request.instruction) }
                course.isTruncated = hasRemoteTools && answer.isTruncated
                (course.reply, course.failure, course.isRejected) = (reply, nil, false)
                (course.provider, course.model) = (answer.provider, answer.model)
                return course
            } catch {
                reason = answer.isTruncated ? "it was cut off at the token limit" : error.reason
            }
            if let last = course.attempts.lastIndex(where: { $0.provider == answer.provider }) {
                course.attempts[last].outcome = Self.malformed
                course.attempts[last].error = "unusable response: \(reason)"
            }
            (course.failure, course.isRejected) = ("\(answer.provider): unusable response: \(reason)", true)
            // The same limit would cut a second response too.
            guard !hasObjected, !answer.isTruncated else { return course }
            hasObjected = true
            if saved == nil { try await save(turn, outcome) }
            request.turns.append(
                .misfit(
                    answer: answer.text.shortened(toBytes: limits.toolResultBytes),
                    objection: hasRemoteTools
                        ? "Call no more tools, and write your final answer now."
                        : "This is not the JSON object that was asked for: \(reason). "
                        + "Answer with the whole object and nothing else."))
        }
    }

    var hasRemoteTools: Bool { !declaration.remoteTools.isEmpty }

    var narrowedArguments: NarrowedArguments {
        NarrowedArguments(declaration: declaration, input: input.declared(by: declaration), limits: context.limits)
    }
}
