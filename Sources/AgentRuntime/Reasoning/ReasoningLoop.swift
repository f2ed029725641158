import AnalysisKit

/// Asks a reasoner until it has answered: it may look closer with the agent's own tools first, and may correct an answer once.
///
/// Bounded in rounds, calls, bytes and tokens (`Limits`), and by the run's deadline.
struct ReasoningLoop {
    let declaration: AgentDeclaration
    let input: AgentInput
    let reasoner: any Reasoner
    let context: AgentContext

    /// How an attempt has ended whose answer cannot be used.
    private static let malformed = "malformed_answer"

    /// What all rounds together have brought.
    struct Course: Sendable {
        var reply: ReasoningReply?
        /// Why there is no reply, in the provider's or our own words.
        var failure: String?
        /// Whether a model responded, but nothing that it said could be used.
        var isRejected = false
        var provider = ""
        var model = ""
        var attempts: [ProviderAttempt] = []
        var tokens = TokenCount()
        var costMicroUSD: Int64 = 0
        var flags: [String]
        /// What the tools found when they looked closer.
        var closer: [Evidence] = []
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

        fileprivate mutating func flag(_ name: String) {
            if !flags.contains(name) { flags.append(name) }
        }
    }

    /// - Throws: what ends the run: `cancelled`, `deadlineExceeded`, `shutDown`.
    func run(_ question: ReasoningRequest) async throws(AgentError) -> Course {
        let (limits, arguments) = (
            context.limits, NarrowedArguments(declaration: declaration, input: input, limits: context.limits)
        )
        var request = question
        // Without a target there is nothing to look at more closely.
        request.tools = (input.target == nil ? [] : callableTools).map {
            ReasoningTool(name: $0.name.rawValue, summary: $0.summary, schema: arguments.schema)
        }
        var course = Course(flags: question.flags, knownFindings: question.knownFindings)
        var (rounds, hasObjected) = (0, false)
        while true {
            let isWithinTokens = course.tokens.input + course.tokens.output < limits.reasoningTokens
            request.mayCall =
                !hasObjected && rounds < limits.reasoningRounds && isWithinTokens && !request.tools.isEmpty
            let outcome = await reasoner.reason(request)
            course.add(outcome)
            try Agent.checkTime(context.deadline)
            guard let answer = outcome.answer else {
                let errors = Dictionary(outcome.attempts.map { ($0.provider, $0.error ?? $0.outcome) }) { first, _ in
                    first
                }
                let reasons = errors.sorted { $0.key < $1.key }.prefix(3).map { "\($0): \($1)" }.joined(separator: "; ")
                course.failure = outcome.refusal ?? (reasons.isEmpty ? "no time was left to call a provider" : reasons)
                return course
            }
            if request.mayCall, !answer.calls.isEmpty {
                rounds += 1
                let calls = Array(answer.calls.prefix(limits.reasoningCalls))
                var results: [String] = []
                for call in calls { results.append(try await result(of: call, arguments, &course)) }
                request.turns.append(.calls(calls, results: results, reasoning: answer.reasoning))
                continue
            }
            let reason: String
            do throws(ReasoningReply.Misfit) {
                let reply = try ReasoningReply(text: answer.text, limits: limits)
                if !reply.keyFindings.allSatisfy(course.knownFindings.contains) { course.flag("unknown_finding_cited") }
                try reply.check(citing: course.knownFindings, instruction: request.instruction)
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
            request.turns.append(
                .misfit(
                    answer: answer.text.shortened(toBytes: limits.toolResultBytes),
                    objection: "This is not the JSON object that was asked for: \(reason). "
                        + "Answer with the whole object and nothing else."))
        }
    }

    private var callableTools: [any Tool] { declaration.tools.filter { !$0.hasEffects } }

    /// What the model is told of one call. Whatever it asks for, it gets words back.
    private func result(
        of call: ReasoningCall, _ arguments: NarrowedArguments, _ course: inout Course
    ) async throws(AgentError) -> String {
        guard let tool = callableTools.first(where: { $0.name.rawValue == call.tool }) else {
            course.flag("unknown_tool_requested")
            return
                "There is no such tool. There are: \(callableTools.map(\.name.rawValue).joined(separator: ", "))."
        }
        guard let narrowed = arguments.read(call.arguments) else {
            course.flag("refused_tool_arguments")
            return "Refused: a tool may look closer at what the task names, and at nothing else."
        }
        let outcome: ToolOutcome
        do throws(AgentError) {
            let session = ToolSession(deadline: context.deadline, effects: context.effects)
            outcome = try await context.tools.run([tool], narrowed, in: session)[0]
        } catch {
            // What the model asks for need not exist.
            guard !error.endsWork else { throw error }
            outcome = ToolOutcome(tool.name, failure: error.description, durationSeconds: 0)
        }
        course.runs.append(outcome.run)
        guard let evidence = outcome.evidence else {
            return "The tool failed: \((outcome.run.error ?? "no reason given").shortened(toBytes: 500))"
        }
        course.closer.append(evidence)
        course.knownFindings.formUnion(evidence.findings.map(\.id))
        return ReasoningPrompt.closer(evidence, limits: context.limits)
    }
}
