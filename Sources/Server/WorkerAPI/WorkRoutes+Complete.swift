import APICore
import APISupport
import Access
import AgentRuntime
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry
import TextEncoding
import Workers

extension WorkRoutes {
    static let outputBytes: Int = 1 << 20
    static let replayOutcomes: [String: ReplayOutcomeCode] = [
        "matches": .matches, "diverged": .diverged, "failed": .failed,
    ]

    func complete(_ call: Call) async throws(Problem) -> Answer {
        let known = [
            "lease", "result", "summary", "output", "quality", "error", "approval", "release", "wait", "lines",
            "replay", "conversation",
        ]
        let body = try JSONNode.object(call.body, fields: known, limits, opaque: ["result", "conversation"])
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        try fields.check()
        let completion = try completion(body, call)
        let lines = try logLines(body["lines"])
        if needsLinearizableRead(completion, isReplay: body["replay"] != nil) { _ = try await newest() }
        do throws(Problem) {
            let step = try await readingLease(text, call)
            if case .failure(.diverged, _, _) = completion {
                try cluster.state.require(version: ClusterState.workerVersionsSince, for: "error.diverged")
            }
            // Otherwise no resume could continue the task.
            if case .failure(.outcomeUnknown(let name, _), _, _) = completion,
                step.checkpoint(named: name)?.canBeSettled != true
            {
                throw .invalid("error.outcome_unknown", "must name a checkpoint that was stored with once: unknown")
            }
            if let replay = body["replay"], step.job.backtestPlace != nil {
                try await completeRun(step, with: runReport(replay, completion))
                return Answer(status: 204)
            }
            if case .result(let result, let change) = completion {
                guard body["replay"] == nil else { throw .invalid("replay", "can have a result only in a backtest") }
                if step.job.isRecorded { try await completeRecord(of: step, with: result, changing: change) }
            }
            if case .failure = completion { try await recordStart(ofFailed: step, error: body["error"]) }
            record(lines, of: step)
            let ending = try await Problem.reporting { try await step.complete(completion, at: clock()) }
            reports.with(step.job.record.queue, ending.rawValue).increment()
            if case .failure(.diverged, _, _) = completion { divergences.count(.failed, in: step.job.record.queue) }
        } catch {
            guard error.code == .staleLease, isRepeated(text, call) else { throw error }
        }
        return Answer(status: 204)
    }

    /// Other nodes may have served the step's model calls, and this one may not have applied them yet. A result states
    /// their cost, a failure may be due to the budget, and a backtest compares them. Apply checks an ordinary result.
    private func needsLinearizableRead(_ completion: LeasedStep.Completion, isReplay: Bool) -> Bool {
        switch completion {
        case .result: isReplay || !cluster.state.checksUsage
        case .failure, .replay: true
        case .release, .approval, .wait: false
        }
    }

    /// Whether an earlier call has ended this lease.
    private func isRepeated(_ text: String, _ call: Call) -> Bool {
        guard let token = LeaseToken(text[...]), let key = TaskKey(tenant: call.tenant, id: token.taskID) else {
            return false
        }
        return cluster.state.executions(of: key).contains { $0.record?.endedLease == Data(token.id.bytes) }
            || cluster.state.hasReportedReplay(leased: token.id)
    }

    private func completion(_ body: JSONNode, _ call: Call) throws(Problem) -> LeasedStep.Completion {
        let isResult = ["result", "summary", "output", "quality"].contains { body[$0] != nil }
        let others = ["error", "approval", "release", "wait", "replay"].filter { body[$0] != nil }
        guard others.count + (isResult ? 1 : 0) == 1 || others == ["replay"] else {
            throw .invalid(
                others.first ?? "result", "give exactly one of result, error, approval, wait, release and replay")
        }
        guard isResult || body["conversation"] == nil else { throw .invalid("conversation", "needs a result") }
        if let replay = body["replay"], !isResult { return try replayOutcome(replay) }
        if let error = body["error"] { return try failure(error) }
        if let approval = body["approval"] { return .approval(try request(approval, call)) }
        var fields = BodyFields(body)
        let bounds = Limits.version1
        if let names = fields.texts("wait", 1...bounds.checkpointNameBytes, atMost: bounds.waitsPerSuspension) {
            guard !names.isEmpty else { throw .invalid("wait", "must name at least one wait") }
            return .wait(.with { $0.names = names })
        }
        if fields.flag("release") == false { fields.refuse("release", "must be true") }
        let summary = fields.text("summary", 0...Limits.version1.summaryBytes)
        let output = fields.text("output", 0...Self.outputBytes)
        let quality = fields.number("quality", 0...1) ?? 1
        try fields.check()
        guard isResult else { return .release }
        let value = body["result"].map { call.body[$0.range] } ?? ArraySlice("null".utf8)
        try Self.checkSize(of: value, "a result")
        let text = body["result"]?.stringValue.map {
            journal.policy.redacted($0, cutTo: WorkerResult.copiedOutputBytes)
        }
        let data = Array(value)
        var result = WorkerResult(
            data: journal.policy.redacted(json: data), summary: summary.map(redact), output: output.map(redact),
            text: text?.storable, quality: quality)
        result.unredacted = UnredactedResult(data: data, summary: summary, output: output, redactedTo: result)
        return .result(result, conversation: try conversationChange(body["conversation"], call))
    }

    static func checkSize(of value: ArraySlice<UInt8>, _ subject: String) throws(Problem) {
        let limit = Limits.version1.valueBytes
        guard value.count > limit else { return }
        throw Problem(
            .tooLarge,
            "the limit for \(subject) is \(limit >> 20) MiB, and this one has \(value.count) bytes; "
                + LeasedStep.largeDataRemedy)
    }

    private func failure(_ error: JSONNode) throws(Problem) -> LeasedStep.Completion {
        let known = [
            "message", "retry", "retry_after_seconds", "traceback", "forget", "diverged", "outcome_unknown", "rejected",
        ]
        var fields = try error.fields(known, at: "error")
        let message = fields.requiredText("message", 1...Self.outputBytes)
        let (mayRetry, seconds) = (fields.flag("retry") ?? true, fields.number("retry_after_seconds", 0...86_400))
        let traceback = fields.text("traceback", 0...Self.outputBytes)
        let bounds = Limits.version1
        let forgotten = fields.texts("forget", 1...bounds.checkpointNameBytes, atMost: bounds.forgottenErrors)
        let hasDiverged = fields.flag("diverged") ?? false
        let isRejected = fields.flag("rejected") ?? false
        let unknown = fields.text("outcome_unknown", 1...bounds.checkpointNameBytes)
        try fields.check(within: "error")
        if let unknown {
            let failure = WorkerOutcome.outcomeUnknown(checkpoint: unknown, message: redact(message))
            return .failure(failure, traceback: traceback, forgotten: forgotten ?? [])
        }
        if hasDiverged {
            // The stored errors stay too, so that a resume finds the step as it was.
            return .failure(.diverged(message: redact(message)), traceback: traceback, forgotten: [])
        }
        if isRejected {
            try cluster.state.require(version: ClusterState.chatsSince, for: "error.rejected")
            return .failure(.rejected(message: redact(message)), traceback: traceback, forgotten: forgotten ?? [])
        }
        let failure = WorkerOutcome.error(
            message: redact(message), mayRetry: mayRetry, retryMilliseconds: seconds.map { UInt64($0 * 1_000) })
        return .failure(failure, traceback: traceback, forgotten: forgotten ?? [])
    }

    private func replayOutcome(_ replay: JSONNode) throws(Problem) -> LeasedStep.Completion {
        let known = [
            "outcome", "message", "calls", "hidden", "untested", "skipped", "swapped", "code_changed", "changed",
            "varied", "ran", "stream",
        ]
        var fields = try replay.fields(known, at: "replay")
        let message = fields.text("message", 0...Self.outputBytes) ?? ""
        try fields.check(within: "replay")
        guard let outcome = replay["outcome"]?.stringValue.flatMap({ Self.replayOutcomes[$0] }) else {
            throw .invalid("replay.outcome", "must be matches, diverged or failed")
        }
        return .replay(outcome, message: redact(message).cut(toBytes: Limits.version1.messageBytes))
    }

    private func runReport(_ replay: JSONNode, _ completion: LeasedStep.Completion) throws(Problem) -> RunReport {
        var report = RunReport()
        if case .replay(let outcome, let message) = try replayOutcome(replay) {
            report.outcome = outcome
            report.message = message
        }
        if case .result(let result, let change) = completion {
            report.result = result
            report.change = change
        }
        try readDifferences(of: replay, into: &report)
        return report
    }

    private func request(_ approval: JSONNode, _ call: Call) throws(Problem) -> ApprovalRequested {
        var fields = try approval.fields(
            ["name", "subject", "details", "timeout_seconds", "return_rejection", "public"], at: "approval")
        var request = ApprovalRequested()
        request.name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        let subject = fields.text("subject", 1...Limits.version1.messageBytes) ?? request.name
        request.subject = redact(subject).cut(toBytes: Limits.version1.messageBytes)
        if let details = approval["details"] {
            if case .object = details.value {
            } else {
                fields.refuse("details", "must be an object, not \(details.typeName)")
            }
        }
        request.details = Payload(bytes: approval["details"].map { Array(call.body[$0.range]) } ?? Array("{}".utf8))
        if let seconds = fields.number("timeout_seconds", 0...Self.longestWaitSeconds) {
            request.timeoutMilliseconds = max(1, UInt64(seconds * 1_000))
        }
        request.returnsRejection = fields.flag("return_rejection") ?? false
        request.isPublic = fields.flag("public") ?? false
        if request.isPublic {
            try cluster.state.require(version: ClusterState.conversationsSince, for: "approval.public")
        }
        try fields.check(within: "approval")
        return request
    }
}
