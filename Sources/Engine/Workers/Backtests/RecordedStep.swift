package import ClusterState
import SwiftProtobuf

/// What a completed step has stored, for the run of a backtest.
package struct RecordedStep: Sendable {
    /// The start of the name of the hidden checkpoint with a `TurnRecording`. The attempt follows.
    package static let turnPrefix = "(model) turn "
    /// The same for a row that marks a checkpoint which has begun a model call. That call may have no response.
    static let callerPrefix = "(model) caller "
    /// The same for the digest of an `UnredactedResult`. The attempt follows.
    package static let resultPrefix = "(model) result "
    /// No response has this sequence. A run takes it when one of its model calls fails.
    static let failedCall = UInt64.max
    private static let digestDigits = 10

    /// It has only this task.
    package let state: ClusterState
    package let task: TaskView
    package let step: UInt32
    package let row: StepRecord
    /// The model responses that have led to the result, in the order of storing.
    package let responses: [CheckpointView]
    /// The innermost checkpoints whose functions have called a model. The empty name stands for other code.
    let callers: Set<String>
    private let responsesByRequest: [Substring: [CheckpointView]]

    /// Nil unless the parts are a record of this step.
    init?(step: UInt32, of key: TaskKey, parts: [ResumePart]) {
        guard let head = parts.first?.head, head.hasRecordedSpec else { return nil }
        state = ClusterState().including(key, spec: head.recordedSpec, parts: parts)
        guard let task = state.task(key), task.record.binding(ofStep: step)?.recordDays ?? 0 > 0,
            let row = parts.flatMap(\.steps).last(where: { $0.step == step })?.record
        else { return nil }
        self.task = task
        self.step = step
        self.row = row
        let rows = state.checkpoints(of: key, step: step)
        callers = Set(rows.filter { $0.holdsResponse || $0.name.hasPrefix(Self.callerPrefix) }.map(\.callingCheckpoint))
        responses = Self.effectiveResponses(among: rows.filter(\.holdsResponse))
        responsesByRequest = Dictionary(grouping: responses) { Self.requestDigest(in: $0.name) }
    }

    /// Without `replay_model_calls`, an attempt pays again for the calls of the checkpoints that it runs again.
    private static func effectiveResponses(among all: [CheckpointView]) -> [CheckpointView] {
        let lastAttempts = Dictionary(all.map { ($0.callingCheckpoint, $0.record.attempt) }, uniquingKeysWith: max)
        let effective = all.filter { row in
            row.record.details.isOnlyRecorded
                ? row.record.attempt == lastAttempts[row.callingCheckpoint]
                : !row.record.details.modelCaller.isSuperseded
        }
        return effective.sorted { $0.record.sequence < $1.record.sequence }
    }

    private static func requestDigest(in name: String) -> Substring {
        name.split(separator: " ").last?.prefix { $0 != "#" } ?? ""
    }

    /// The responses to equal requests. Those of the same checkpoint and branch come first.
    func candidates(for identity: ModelCallIdentity) -> [CheckpointView] {
        func rank(_ row: CheckpointView) -> (Int, Int, UInt64) {
            let caller = row.record.details.modelCaller
            return (
                caller.checkpoint == identity.caller.checkpoint ? 0 : 1,
                caller.branch == identity.caller.branch ? 0 : 1, row.record.sequence
            )
        }
        return responsesByRequest[Self.requestDigest(in: identity.request), default: []].sorted { rank($0) < rank($1) }
    }

    /// The worker version that has completed it; empty for none.
    package var version: String { task.record.binding(ofStep: step)?.version ?? "" }

    var instructions: Instructions { state.instructions(ofStep: step, of: task) ?? Instructions() }

    package func instructions(forRun job: JobRecord, of backtest: BacktestRecord) -> Instructions {
        backtest.runs[Int(job.backtest.run)].isControl ? instructions : backtest.spec.instructions
    }

    /// What a reader sees instead of a call's name, in which an adapter has put the digests of generated IDs.
    func label(of name: String, recordedAs recorded: String? = nil) -> String {
        if let subject = checkpoint(named: recorded ?? name)?.subject, !subject.isEmpty {
            return "approval: \(subject)"
        }
        func isDigest(_ word: Substring) -> Bool { word.count >= Self.digestDigits && word.allSatisfy(\.isHexDigit) }
        let parts = name.split(separator: "/", omittingEmptySubsequences: false).map { part in
            let words = part.split(separator: " ", omittingEmptySubsequences: false)
            return (words.prefix(1) + words.dropFirst().filter { !isDigest($0) }).joined(separator: " ")
        }
        return parts.joined(separator: "/")
    }

    package var modelCheckpoints: [String] { callers.subtracting([""]).sorted() }

    package func checkpoint(named name: String) -> CheckpointRecord? {
        state.checkpoint(name, of: task.key, step: step)
    }

    /// Nil if the step is no turn, or the recording could not be stored.
    package func turn(reading values: ValueStore) async throws(WorkerError) -> TurnRecording? {
        guard let stored = checkpoint(named: "\(Self.turnPrefix)\(row.claims)") else { return nil }
        let bytes = try await state.content(of: stored, in: task.key, reading: values)
        return try? TurnRecording(serializedBytes: bytes)
    }

    /// Nil if redaction has removed nothing from the result.
    func unredactedDigest(reading values: ValueStore) async throws(WorkerError) -> [UInt8]? {
        guard let stored = checkpoint(named: "\(Self.resultPrefix)\(row.claims)") else { return nil }
        return try await state.content(of: stored, in: task.key, reading: values)
    }
}

extension CheckpointView {
    /// The checkpoint whose function called the model for this response; empty for none.
    package var callingCheckpoint: String { record.details.modelCaller.checkpoint }

    /// False for the other hidden rows of a record.
    package var holdsResponse: Bool {
        let others = [RecordedStep.turnPrefix, RecordedStep.callerPrefix, RecordedStep.resultPrefix]
        return record.isModelResponse && !others.contains { name.hasPrefix($0) }
    }
}

extension ClusterState {
    /// The value of a checkpoint, from the log or the file store.
    package func content(of row: CheckpointRecord, in task: TaskKey, reading values: ValueStore?)
        async throws(WorkerError) -> [UInt8]
    {
        guard row.details.hasFile else { return row.value.isEmpty ? [] : try await load(row.value) }
        guard let values else { throw .noFileStore }
        return try await WorkerError.offLoop { try await values.checkpoint(row.details.file, of: task) }
    }
}
