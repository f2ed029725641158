import AnalysisKit
import Patches
import Synchronization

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
    /// Nil if the model may not read the input.
    let files: FileSession?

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
        /// Also counts the calls that were refused before a tool ran.
        var callCount = 0
        var work = FileWork()
        var costliestTurnMicroUSD: Int64 = 0
        /// The limit that ended the model's tool calls.
        var reachedLimit: String?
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

        /// What the reader must know about the model's work.
        var notes: [String] {
            var notes: [String] = []
            if isTruncated { notes.append("The model's answer was cut off at the token limit.") }
            if let reachedLimit { notes.append("The model had to stop at its \(reachedLimit).") }
            return notes + work.refusedWrites.sorted { $0.key < $1.key }.map { "A change to \($0) was refused: \($1)." }
        }

        var patchFlags: [String] {
            guard !work.patch.files.isEmpty else { return [] }
            let unfinished = failure != nil || reachedLimit != nil ? [SafetyReport.unfinishedPatch] : []
            return unfinished + (work.testRuns.values.allSatisfy(\.acceptsPatch) ? [] : [SafetyReport.failingPatch])
        }

        fileprivate mutating func add(_ outcome: ReasoningOutcome) {
            attempts += outcome.attempts
            tokens.input += outcome.tokens.input
            tokens.output += outcome.tokens.output
            costMicroUSD += outcome.costMicroUSD
            costliestTurnMicroUSD = max(costliestTurnMicroUSD, outcome.costMicroUSD)
        }

        mutating func add(_ result: CallResult) throws(AgentError) {
            callCount += 1
            if let change = result.change { try work.apply(change) }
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
        request.tools = offeredTools
        request.hasSourceText = files != nil
        var course = Course(flags: question.flags, knownFindings: question.knownFindings)
        var hasObjected = false
        defer { context.showModelText(.accepted(course.reply?.report ?? "")) }
        while true {
            let limit = reachedLimit(course, turns: request.turns.count)
            if files != nil { course.reachedLimit = limit }
            request.mayCall = !hasObjected && limit == nil && !request.tools.isEmpty
            request.maximumCostMicroUSD = context.budgetMicroUSD.map { max(0, $0 - course.costMicroUSD) }
            // Trimming in large steps keeps the prompt's prefix, which providers cache, the same for many turns.
            if request.turnBytes > limits.conversationBytes { request.trimTurns(toBytes: limits.conversationBytes / 2) }
            // A turn that the loop continues from is a checkpoint. The last one is committed with the step's result.
            let turn = "turn.\(request.turns.count + 1)"
            let saved = try await context.checkpoints?.read(turn, as: ReasoningOutcome.self)
            let outcome = if let saved { saved } else { await reason(request) }
            if outcome.awaitsBudget == true { throw .needsApproval(subject: "a higher budget") }
            course.add(outcome)
            try Agent.checkTime(context.deadline)
            guard let answer = outcome.answer else {
                course.reply = nil
                course.isRefused = outcome.refusal != nil
                course.failure = outcome.refusal ?? Self.reasons(of: outcome.attempts)
                return course
            }
            if request.mayCall, !answer.calls.isEmpty {
                if saved == nil { try await save(turn, outcome) }
                request.turns.append(try await runCalls(of: answer, in: turn, &course))
                continue
            }
            let objection: String
            if let reason = accept(answer, to: request, &course) {
                // The same limit would cut a second response too.
                guard !hasObjected, !answer.isTruncated else { return course }
                hasObjected = true
                if saved == nil { try await save(turn, outcome) }
                objection =
                    declaration.needsModel
                    ? "Call no more tools, and write your final answer now."
                    : "This is not the JSON object that was asked for: \(reason). Answer with the whole object and nothing else."
            } else {
                // Checking a patch takes long, so the answer is stored first.
                if saved == nil, !course.work.patch.files.isEmpty { try await save(turn, outcome) }
                let failures = try await runPendingTests(&course, after: turn)
                guard request.mayCall, !failures.isEmpty else { return course }
                objection =
                    "The tests fail. Correct your changes, or explain why they should fail.\n"
                    + failures.joined(separator: "\n")
            }
            request.turns.append(
                .misfit(answer: answer.text.shortened(toBytes: limits.toolResultBytes), objection: objection))
        }
    }

    private func reason(_ request: ReasoningRequest) async -> ReasoningOutcome {
        guard context.showsDrafts else { return await reasoner.reason(request) }
        // A hedged call that has lost keeps running.
        let isAwaited = Mutex(true)
        var request = request
        request.showDraft = { [show = context.showModelText, isJSON = !declaration.needsModel] text in
            isAwaited.withLock { if $0 { show(.draft(text, isJSON: isJSON)) } }
        }
        let outcome = await reasoner.reason(request)
        isAwaited.withLock { $0 = false }
        return outcome
    }

    /// Nil while the model may call tools.
    private func reachedLimit(_ course: Course, turns: Int) -> String? {
        if turns >= context.limits.reasoningRounds { return "limit of \(context.limits.reasoningRounds + 1) turns" }
        if course.tokens.input + course.tokens.output >= context.limits.reasoningTokens { return "limit of tokens" }
        guard files != nil, let budget = context.budgetMicroUSD else { return nil }
        return course.costMicroUSD + Self.reservedTurns * course.costliestTurnMicroUSD > budget ? "budget" : nil
    }

    /// The budget must cover another turn and the answer, both with a longer prompt.
    private static let reservedTurns: Int64 = 3

    private static func reasons(of attempts: [ProviderAttempt]) -> String {
        let errors = Dictionary(attempts.map { ($0.provider, $0.error ?? $0.outcome) }) { first, _ in first }
        let reasons = errors.sorted { $0.key < $1.key }.prefix(3).map { "\($0): \($1)" }.joined(separator: "; ")
        return reasons.isEmpty ? "no time was left to call a provider" : reasons
    }

    private func runCalls(
        of answer: ReasoningOutcome.Answer, in turn: String, _ course: inout Course
    ) async throws(AgentError) -> ReasoningTurn {
        let calls = Array(answer.calls.prefix(context.limits.reasoningCalls))
        var results: [String] = []
        for (place, call) in calls.enumerated() {
            context.progress(AgentProgress(percent: startPercent, step: call.tool.shortened(toBytes: 64).printable))
            let result = try await result(of: call, named: "\(turn).call.\(place + 1)", after: course)
            try course.add(result)
            results.append(result.text)
        }
        return .calls(calls, results: results, reasoning: answer.reasoning)
    }

    /// Records the answer as the reply, or returns why it cannot be used.
    private func accept(_ answer: ReasoningOutcome.Answer, to request: ReasoningRequest, _ course: inout Course)
        -> String?
    {
        // A patch is the work, so a closing sentence will do as its report.
        let isPlain =
            declaration.needsModel || (!course.work.patch.files.isEmpty && !answer.text.contains("\"summary\""))
        do throws(ReasoningReply.Misfit) {
            let reply =
                try isPlain
                ? ReasoningReply(plain: answer.text) : ReasoningReply(text: answer.text, limits: context.limits)
            if !reply.keyFindings.allSatisfy(course.knownFindings.contains) { course.flag("unknown_finding_cited") }
            if !isPlain { try reply.check(citing: course.knownFindings, instruction: request.instruction) }
            guard files?.tools.contains(.cite) != true || course.work.hasAllCitations(in: answer.text) else {
                throw ReasoningReply.Misfit(reason: "it has a mark that cite did not return")
            }
            course.isTruncated = isPlain && answer.isTruncated
            course.reply = reply
            course.failure = nil
            course.isRejected = false
            course.provider = answer.provider
            course.model = answer.model
            return nil
        } catch {
            let reason = answer.isTruncated ? "it was cut off at the token limit" : error.reason
            if let last = course.attempts.lastIndex(where: { $0.provider == answer.provider }) {
                course.attempts[last].outcome = Self.malformed
                course.attempts[last].error = "unusable response: \(reason)"
            }
            course.reply = nil
            course.failure = "\(answer.provider): unusable response: \(reason)"
            course.isRejected = true
            return reason
        }
    }

    var narrowedArguments: NarrowedArguments {
        NarrowedArguments(declaration: declaration, input: input.declared(by: declaration), limits: context.limits)
    }
}
