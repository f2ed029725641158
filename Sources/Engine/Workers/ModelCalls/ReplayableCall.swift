import ClusterState
import Digests
import FoundationEssentials
import Orchestration
package import Providers
import SwiftProtobuf
import Telemetry

/// A model call that gets a stored response, or stores the one that it pays for.
package struct ReplayableCall: Sendable {
    package struct Response: Sendable {
        package let body: [UInt8]
        package let isStream: Bool
        package let provider: String
    }

    package static let responseBytes = 128 << 20
    /// How long a call leaves a response to the branch that had it. Branches that share a queue never come for theirs.
    private static let firstBranchWait = Duration.seconds(2)
    private static let laterBranchWait = Duration.milliseconds(100)
    private static let branchPoll = Duration.milliseconds(25)
    /// A response has been paid for, so it waits this long for a leader or the file store.
    private static let storeTimeout = Duration.seconds(120)
    private static let storeBackoff = Duration.milliseconds(500)

    let cluster: any ClusterService
    let values: ValueStore?
    let journal: StepJournal?
    /// Nil in a dry replay.
    let outcomes: CounterFamily?
    let key: TaskKey
    let holder: StepHolder
    let identity: ModelCallIdentity
    /// The response that an earlier attempt got at this point, to a different request.
    var superseded: String?
    /// Set in a backtest, which stores nothing.
    var backtestRun: JobView?
    var isRecorded = false
    /// The agent has `record_days` without `replay_model_calls`, so a later attempt pays again.
    var isOnlyRecorded = false
    let bill = Bill()
    private let start = ContinuousClock.now

    // MARK: Replaying

    /// Returns nil if the call must go to a provider.
    func replay() async throws(WorkerError) -> Response? {
        guard let occurrence = try await take() else { return nil }
        return try await response(in: try row(at: occurrence), of: cluster.state)
    }

    /// The same for the run of a backtest.
    func replay(from record: RecordedStep) async throws(WorkerError) -> Response? {
        let candidates = record.candidates(for: identity).map(\.record)
        guard !candidates.isEmpty else { return nil }
        var command = ModelResponseTaken()
        command.holder = holder
        command.caller = identity.caller
        command.candidates = candidates.map(\.sequence)
        let sequence = try await commit(.modelResponseTaken(command))
        guard let row = candidates.first(where: { $0.sequence == sequence }) else { return nil }
        return try await response(in: row, of: record.state)
    }

    /// Fails the run of a backtest, even if its agent catches the error.
    package func noteFailure() async {
        guard backtestRun != nil, !Task.isCancelled else { return }
        var command = ModelResponseTaken()
        command.holder = holder
        command.caller = identity.caller
        command.candidates = [RecordedStep.failedCall]
        _ = try? await commit(.modelResponseTaken(command))
    }

    private func response(in row: CheckpointRecord, of state: ClusterState) async throws(WorkerError) -> Response {
        let bytes = try await state.content(of: row, in: key, reading: values)
        guard let stored = try? StoredModelResponse(serializedBytes: bytes), let body = try? stored.body.decoded()
        else {
            throw .storedResponseDamaged
        }
        var entry = ModelCall([], bill: Bill(), since: start)
        entry.provider = stored.provider
        entry.model = stored.model
        entry.isReplayed = true
        journal?.record(entry, prompt: nil)
        outcomes?.with("replayed").increment()
        return Response(body: body, isStream: stored.isStream, provider: stored.provider)
    }

    /// Returns the occurrence that the log has given to this call.
    private func take() async throws(WorkerError) -> UInt64? {
        // Another node may have stored the response to this very call a moment ago.
        let leaseID = StateHash(bytes: holder.leaseSha256)
        let lease = leaseID.flatMap(try await cluster.acknowledgedState().readableJob)?.record.lease
        let wait = lease?.movedModelCalls == true ? Self.laterBranchWait : Self.firstBranchWait
        let deadline = ContinuousClock.now + wait
        var command = ModelResponseTaken()
        command.holder = holder
        command.request = identity.request
        command.caller = identity.caller
        while let match = cluster.state.modelResponse(
            to: identity.request, for: identity.caller, of: key, step: holder.step)
        {
            if isOnlyRecorded, match.kind != .repeated { break }
            command.acceptsOtherBranch = ContinuousClock.now >= deadline
            if match.kind != .otherBranch || command.acceptsOtherBranch {
                let occurrence = try await commit(.modelResponseTaken(command))
                if occurrence > 0 { return occurrence }
            }
            try? await Task.sleep(for: Self.branchPoll)
        }
        return nil
    }

    // MARK: Storing

    /// A backtest must run this checkpoint again even if the call fails, or if the agent leaves its stream early.
    func markCaller() async {
        var command = CheckpointSaved()
        command.holder = holder
        command.name = RecordedStep.callerPrefix + identity.prefix
        command.value = Payload(bytes: Array("null".utf8))
        command.details.modelCaller.checkpoint = identity.caller.checkpoint
        guard cluster.state.checkpoint(command.name, of: key, step: holder.step) == nil else { return }
        _ = try? await commit(.checkpointSaved(command))
    }

    /// Finishes even if the client has gone. After an error, the client must not get the end of the response.
    package func store(_ body: [UInt8], isStream: Bool, provider: ProviderID, model: String) async throws(WorkerError) {
        guard backtestRun == nil else { return }
        do throws(WorkerError) {
            try await storeResponse(body, isStream: isStream, provider: provider, model: model)
        } catch {
            // A backtest pays for a response that the record lacks.
            if !isOnlyRecorded { throw error }
        }
    }

    private func storeResponse(
        _ body: [UInt8], isStream: Bool, provider: ProviderID, model: String
    ) async throws(WorkerError) {
        guard body.count <= Self.responseBytes else { throw Self.overLimit }
        try await WorkerError.offLoop {
            var response = StoredModelResponse()
            response.body = Payload(bytes: body)
            response.isStream = isStream
            response.provider = provider.text
            response.model = model
            let bytes: [UInt8] = try response.serializedBytes()
            try await storeRetrying(bytes)
        }
        outcomes?.with(superseded == nil ? "stored" : "changed").increment()
    }

    private func storeRetrying(_ bytes: [UInt8]) async throws(WorkerError) {
        guard bytes.count <= Limits.version1.valueBytes else { throw Self.overLimit }
        let deadline = ContinuousClock.now + Self.storeTimeout
        var file: ValueFile?
        var isLogFull = false
        var stored: CheckpointRecord?
        while stored == nil {
            do throws(WorkerError) {
                if file == nil { file = try await fileIfNeeded(for: bytes, isLogFull: isLogFull) }
                stored = try await save(bytes, in: file)
            } catch {
                if error.exceedsLog, file == nil, !isLogFull {
                    isLogFull = true
                    continue
                }
                // A file that no row names goes with its task.
                guard error.isServerFault, !isOnlyRecorded, ContinuousClock.now < deadline else { throw error }
                try? await Task.sleep(for: Self.storeBackoff)
            }
        }
        let digest = Data(Digest.sha256(bytes))
        guard stored?.value.sha256 == digest || stored?.details.file.sha256 == digest else {
            throw .responseStoredByOtherCall
        }
    }

    private func fileIfNeeded(for bytes: [UInt8], isLogFull: Bool) async throws(WorkerError) -> ValueFile? {
        guard let task = cluster.state.task(key) else { throw .modelCallClosed }
        guard let values, isLogFull || ValueStore.needsFile(checkpointOf: bytes.count, in: task.record) else {
            return nil
        }
        return try await values.file(forCheckpoint: bytes, of: task)
    }

    private func save(_ bytes: [UInt8], in file: ValueFile?) async throws(WorkerError) -> CheckpointRecord {
        var command = ModelResponseSaved()
        command.supersedes = superseded ?? ""
        command.checkpoint.holder = holder
        command.checkpoint.name = identity.request
        command.checkpoint.details.modelCaller = identity.caller
        if isRecorded {
            var totals = ModelTotals()
            totals.costMicroUsd = UInt64(clamping: bill.cost.amount)
            totals.tokens = UInt64(clamping: bill.usage.input + bill.usage.output)
            totals.milliseconds = UInt64((ContinuousClock.now - start) / .milliseconds(1))
            command.checkpoint.details.modelCall = totals
            command.checkpoint.details.isOnlyRecorded = isOnlyRecorded
        }
        if let file {
            command.checkpoint.details.file = file
        } else {
            command.checkpoint.value = Payload(bytes: bytes)
        }
        return try row(at: try await commit(.modelResponseSaved(command)))
    }

    // MARK: The log

    private static let overLimit = WorkerError.tooLarge(
        "replay_model_calls cannot store the response: it exceeds the limits on the task's checkpoints; "
            + "split the work into child tasks")

    private func row(at occurrence: UInt64) throws(WorkerError) -> CheckpointRecord {
        let name = ModelResponseMatch.name(of: identity.request, occurrence: occurrence)
        guard let row = cluster.state.checkpoint(name, of: key, step: holder.step) else { throw .modelCallClosed }
        return row
    }

    private func commit(_ body: Command.OneOf_Body) async throws(WorkerError) -> UInt64 {
        switch try await cluster.commit(body, tenant: key.tenant) {
        case .done(let count): return count
        case .rejected(.fenced): throw .modelCallClosed
        case .rejected(.tooLarge), .rejected(.tooMany): throw Self.overLimit
        case .rejected(let rejection): throw .rejected(rejection)
        case .task, .replayed, .batch: throw .unexpectedOutcome
        }
    }
}
