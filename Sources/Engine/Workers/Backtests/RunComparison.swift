import AgentRuntime
import AnalysisKit
package import ClusterState
import FoundationEssentials
package import JSON
import Orchestration
package import Storage
import SwiftProtobuf
import TextEncoding

/// Compares the run of a backtest with its record.
package struct RunComparison: Sendable {
    private struct Pair {
        let name: String
        let before: JSONValue?
        let after: JSONValue?

        var differs: Bool { !(before ?? .null).isIdentical(to: after ?? .null) }
    }

    private static let rowsWithRecords = 40
    private static let longestText = 16 << 10
    private static let shortestText = 128
    private static let subjectBytes = 300

    /// The recorded result and the new one, both redacted.
    package let before: JSONValue
    package let after: JSONValue?
    private let run: RunReport
    private let record: RecordedStep
    private let replay: ReplayRecord
    private let backtest: BacktestRecord
    private let hasNewInstructions: Bool
    /// An equal text may then replace another one of the version's code.
    private let hasNewOverrides: Bool
    private let hasNewVersion: Bool
    /// What a reader recognises the task by.
    private let subject: JSONValue
    private var calls: [Pair] = []
    /// What the step has produced besides its result, where that differs.
    private var changedOutputs: [Pair] = []
    /// A history of which only IDs or times differ.
    private var undecidedHistory: Pair?
    private var differsUnredacted = false

    package init(
        _ run: RunReport, with record: RecordedStep, replay: ReplayRecord, of backtest: BacktestRecord,
        values: ValueStore
    ) async throws {
        self.run = run
        self.record = record
        self.replay = replay
        self.backtest = backtest
        let old = record.instructions
        let new = record.instructions(forRun: replay.job, of: backtest)
        let models = [old.model, new.model].map { $0.isEmpty ? "auto" : $0 }
        hasNewOverrides = !replay.job.lease.version.isEmpty && old.overrides != new.overrides
        hasNewInstructions = old.prompt != new.prompt || models[0] != models[1]
        hasNewVersion = run.hasNewCode || record.version != replay.job.lease.version
        let turn = try await record.turn(reading: values)
        let message = turn.flatMap { JSONValue.read([UInt8]($0.start))?["message"] }
        subject = message ?? .string(record.task.spec.title)
        let stored = try await record.state.load(record.row.result)
        let document = JSONValue.read(stored)
        if let file = AgentResult.DataFile(inResult: stored) {
            before = JSONValue.read(try await values.result(file, of: record.task.key)) ?? .null
        } else {
            before = document?["data"] ?? .null
        }
        after = run.result.flatMap { JSONValue.read($0.data) }
        try await pairCalls(values)
        guard let result = run.result else { return }
        compare(result, with: document)
        if let turn { try compare(turn) }
        if case .different(let before, let after) = run.stream {
            changedOutputs.append(Pair(name: "stream", before: .string(before), after: .string(after)))
        }
        differsUnredacted = try await record.unredactedDigest(reading: values) != result.unredacted?.digest
    }

    private var hasChanged: Bool { hasNewInstructions || hasNewOverrides || hasNewVersion || replay.madePaidCalls }
    /// Without a version, new code looks like the recorded code.
    private var mayHaveChanged: Bool { hasChanged || replay.job.lease.version.isEmpty }
    private var resultDiffers: Bool { after?.isIdentical(to: before) != true }

    /// Code that is known to be unchanged may still vary its order, as a loop over a set does.
    private var swapped: (first: String, second: String)? { mayHaveChanged ? run.swapped : nil }

    private mutating func pairCalls(_ values: ValueStore) async throws {
        let skipped = run.skipped.map { RunReport.Call(name: $0, recorded: $0, before: nil, after: nil) }
        let all = run.calls + skipped
        for call in all.count > Self.rowsWithRecords ? all.prefix(Self.rowsWithRecords - 1) + all.suffix(1) : all[...] {
            var old = call.before
            if old == nil, let row = call.recorded.flatMap(record.checkpoint), !row.isModelResponse {
                old =
                    row.details.hasFile
                    ? .string("(\(row.details.file.length) bytes)")
                    : JSONValue.read(try await record.state.content(of: row, in: record.task.key, reading: values))
            }
            calls.append(
                Pair(name: record.label(of: call.name, recordedAs: call.recorded), before: old, after: call.after))
        }
        guard let (first, second) = swapped else { return }
        let labels = [first, second].map { record.label(of: $0) }
        calls.append(Pair(name: "order", before: "\(labels[1]), \(labels[0])", after: "\(labels[0]), \(labels[1])"))
    }

    private mutating func compare(_ result: WorkerResult, with document: JSONValue?) {
        let headline = result.headline
        // The record has the sanitized texts.
        let forms = result.outputs.map { AgentResult(summary: headline, output: $0, provider: "") }
        let outputs = forms.map { Pair(name: "output", before: document?["output"], after: .string($0.output)) }
        // An output or a summary that only repeats a changed result needs no row.
        if result.output != nil || !resultDiffers, outputs.allSatisfy(\.differs) { changedOutputs.append(outputs[0]) }
        let summary = Pair(
            name: "summary", before: document?["summary"],
            after: .string(forms[0].summary.cut(toBytes: AgentLimits().summaryBytes)))
        if result.summary != nil || !resultDiffers, summary.differs { changedOutputs.append(summary) }
        if let quality = document?["quality_score"]?.numberValue, quality != result.quality {
            changedOutputs.append(Pair(name: "quality", before: .number(quality), after: .number(result.quality)))
        }
    }

    private mutating func compare(_ turn: TurnRecording) throws {
        let change = run.change ?? ConversationChange()
        let initial = JSONValue.read([UInt8](turn.start))?["state"]
        let state = Pair(
            name: "state", before: JSONValue.read([UInt8](turn.newState)) ?? initial,
            after: change.hasState ? JSONValue.read(try change.state.decoded()) : initial)
        if state.differs { changedOutputs.append(state) }
        guard mayHaveChanged else { return }
        func edit(_ items: [[UInt8]], replaces: Bool) -> JSONValue {
            JSONValue(pairs: [(replaces ? "replace" : "append", .array(items.compactMap { JSONValue.read($0) }))])
        }
        let old = edit(turn.newItems.map { [UInt8]($0) }, replaces: !turn.replacedItems.isEmpty)
        let new = edit(
            try change.items.map { try $0.decoded() }, replaces: change.replacesHistory && turn.historyLength > 0)
        let history = Pair(name: "history", before: old, after: new)
        switch HistoryMatch(old, new) {
        case .equal: break
        case .undecided: if hasChanged { undecidedHistory = history }
        case .different: changedOutputs.append(history)
        }
    }

    // MARK: The outcome

    package func report(redacting policy: JournalPolicy, hasSubject: Bool) -> BacktestReport {
        var report = BacktestReport()
        let verdict = verdict()
        report.outcomeCode = verdict.outcome
        report.comparison = comparison(
            verdict.outcome, saying: verdict.message + caveat(for: verdict.outcome), policy, hasSubject: hasSubject)
        let taken = Set(replay.taken.map(\.sequence))
        for response in record.responses {
            let call = response.record.details.modelCall
            let path = "\(response.callingCheckpoint)/"
            report.before.add(call)
            if taken.contains(response.record.sequence) || run.hidden.contains(where: { path.hasPrefix("\($0)/") }) {
                report.reused.add(call)
            }
        }
        return report
    }

    private func verdict() -> (outcome: BacktestOutcomeCode, message: String) {
        // An agent that has caught the refusal has not done what it would do in production.
        if replay.job.lease.isOverBudget {
            return (
                .failed, "the rest of budget_usd does not cover a model call's estimate; raise it, or set max_tokens"
            )
        }
        if run.outcome != .failed, replay.taken.contains(where: { $0.sequence == RecordedStep.failedCall }) {
            return (.failed, "a model call has failed, and the agent went on; check the model's name and the providers")
        }
        guard run.outcome == .matches else { return (run.outcome == .diverged ? .diverged : .failed, run.message) }
        if let name = run.skipped.first { return (.different, "the run has not called \(quoted(name))") }
        if let (first, second) = swapped {
            return (.different, "the order differs: the run has called \(quoted(first)) before \(quoted(second))")
        }
        if resultDiffers { return (.different, "the result differs") }
        if let output = changedOutputs.first { return (.different, "the \(output.name) differs") }
        if differsUnredacted { return (.different, "the result differs only in redacted text") }
        // Unchanged code may pass a time or a random ID, which is a reason for the key.
        if let name = run.changed.first, hasChanged { return (.different, "\(quoted(name)) would get other arguments") }
        return hidingReason().map { (.hidden, $0) } ?? (.same, "")
    }

    private func quoted(_ name: String) -> String { "\"\(record.label(of: name))\"" }

    private func caveat(for outcome: BacktestOutcomeCode) -> String {
        guard outcome == .different || outcome == .diverged, let name = run.varied.first else { return "" }
        return "; \(quoted(name)) has returned another value, and the cause may be its code or the outside world"
    }

    /// Whether all recorded items come from checkpoints whose functions have not run, so that their records stand.
    private var hasReusedAllItems: Bool {
        guard let emitters = record.state.emittingCheckpoints(of: record.task.key) else { return false }
        guard !emitters.isEmpty else { return true }
        guard run.hasListedAllThatRan else { return false }
        return (run.ran + record.callers + run.calls.flatMap { [$0.name, $0.recorded ?? ""] }).allSatisfy { name in
            !emitters.contains { name == $0 || name.hasPrefix("\($0)/") }
        }
    }

    /// Why an equal result does not show that the change is harmless.
    private func hidingReason() -> String? {
        if let name = run.hidden.first, hasChanged {
            let cause = "\(quoted(name)) had called a model and is not read-only, so its record was used"
            return run.message.isEmpty ? cause : run.message
        }
        if let name = run.untested.first, hasNewInstructions || hasNewVersion {
            return "\(quoted(name)) has not run, and may call a provider directly; "
                + "if all model calls use the gateway, register the agent with gateway_only"
        }
        if undecidedHistory != nil { return "the history differs in IDs or times, which may be new in every run" }
        if case .unknown = run.stream, hasChanged, !hasReusedAllItems {
            return "the emitted items were not compared: they are too long, or an older package has made the record "
                + "or the run"
        }
        guard hasNewInstructions, !replay.madePaidCalls, !record.callers.isEmpty else { return nil }
        return "no model request has changed, so the agent does not use the new ctx.model or ctx.prompt"
    }

    // MARK: Side by side

    private func firstCheckpoint(_ outcome: BacktestOutcomeCode) -> String? {
        guard outcome != .same else { return nil }
        let cause = outcome == .hidden ? run.hidden.first ?? run.untested.first : swapped?.first
        return run.calls.first?.name ?? run.skipped.first ?? cause
    }

    /// Shortens the texts, and then drops rows from the middle, until the comparison fits.
    private func comparison(
        _ outcome: BacktestOutcomeCode, saying message: String, _ policy: JournalPolicy, hasSubject: Bool
    ) -> BacktestComparison {
        let limit = BacktestLimits.comparisonBytes(amongRuns: backtest.runs.count)
        func text(_ value: JSONValue) -> String {
            if let plain = value.stringValue { return policy.redact(plain) }
            return String(decoding: policy.redacted(json: value.written()), as: UTF8.self)
        }
        var comparison = BacktestComparison()
        comparison.checkpoint = policy.redacted(firstCheckpoint(outcome) ?? "", cutTo: limit / 8)
        comparison.message = policy.redacted(message, cutTo: limit / 3)
        if hasSubject { comparison.subject = text(subject).cut(toBytes: min(Self.subjectBytes, limit / 8)) }
        let outputs = changedOutputs + (undecidedHistory.map { [$0] } ?? [])
        comparison.rows = (calls + outputs + [Pair(name: "result", before: before, after: after)]).map { pair in
            var row = ComparisonRow()
            row.name = policy.redact(pair.name)
            if let old = pair.before { row.before = text(old) }
            if let new = pair.after { row.after = text(new) }
            return row
        }
        var length = Self.longestText
        repeat {
            for place in comparison.rows.indices { comparison.rows[place].shorten(to: length) }
            length /= 2
        } while comparison.byteCount > limit && length >= Self.shortestText
        while comparison.byteCount > limit, comparison.rows.count > 1 {
            comparison.rows.remove(at: (comparison.rows.count - 1) / 2)
        }
        return comparison
    }
}

extension ComparisonRow {
    /// Keeps the place where the two texts begin to differ.
    fileprivate mutating func shorten(to bytes: Int) {
        guard max(before.utf8.count, after.utf8.count) > bytes else { return }
        let shared = before == after ? 0 : zip(before, after).lazy.prefix { $0.0 == $0.1 }.count { _ in true }
        let dropped = shared - bytes / 8
        if dropped > 1 {
            before = "…" + before.dropFirst(dropped)
            after = "…" + after.dropFirst(dropped)
        }
        if before.utf8.count > bytes { before = before.cut(toBytes: bytes) + "…" }
        if after.utf8.count > bytes { after = after.cut(toBytes: bytes) + "…" }
    }
}

extension BacktestOutcomeCode {
    /// Nil while the run has no outcome.
    package var name: String? {
        switch self {
        case .same: "same"
        case .different: "different"
        case .diverged: "diverged"
        case .hidden: "hidden"
        case .failed: "failed"
        case .undecided, .UNRECOGNIZED: nil
        }
    }
}
