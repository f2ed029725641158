package import ClusterState
package import Orchestration
package import Storage
import SwiftProtobuf
package import Telemetry

/// Finds the stored responses to the model calls of agents with `replay_model_calls`, and to those of backtests.
package struct ModelReplay: Sendable {
    package enum Lookup: Sendable {
        case stored(ReplayableCall.Response)
        /// The call goes to a provider, and must store its response.
        case missing(ReplayableCall)
    }

    private let cluster: any ClusterService
    private let journal: JournalRecorder
    private let values: ValueStore?
    private let records: RecordReader
    private let outcomes: CounterFamily

    package init(cluster: any ClusterService, journal: JournalRecorder, files: FileStore?, registry: MetricsRegistry) {
        self.cluster = cluster
        self.journal = journal
        values = files.map { ValueStore(files: $0, vault: journal.policy.vault) }
        records = RecordReader(cluster: cluster, journal: journal)
        outcomes = registry.counters(
            "amas_worker_model_calls_total",
            help: "Finished model calls of agents with replay_model_calls through this node, by outcome.",
            labels: [.known("outcome", ["stored", "replayed", "changed"])])
    }

    /// Whether the job's model calls store or get stored responses.
    package func applies(to job: JobView) -> Bool { job.backtestPlace != nil || job.isRecorded || replays(job) }

    private func replays(_ job: JobView) -> Bool {
        let state = cluster.state
        let agent = state.agent(tenant: job.task.key.tenant, id: job.task.spec.steps[Int(job.record.step)].agent)
        // The running steps of a deleted agent may rely on it.
        return agent?.record.spec.replayModelCalls ?? state.supportsModelReplay
    }

    package func lookUp(
        _ identity: ModelCallIdentity, of view: JobView, holder: StepHolder
    ) async throws(WorkerError) -> Lookup {
        let key = view.task.key
        let job = view.record
        let isDryReplay = view.isDryReplay
        var call = ReplayableCall(
            cluster: cluster, values: values,
            journal: isDryReplay ? nil : journal.journal(ofStep: holder.step, attempt: job.claims, of: key),
            outcomes: isDryReplay ? nil : outcomes, key: key, holder: holder, identity: identity)
        if view.backtestPlace != nil {
            call.backtestRun = view
            let record = try await records.record(forRun: view)
            guard !cluster.state.isControlRun(job) else { return .missing(call) }
            return try await call.replay(from: record).map(Lookup.stored) ?? .missing(call)
        }
        call.isRecorded = view.isRecorded
        call.isOnlyRecorded = !replays(view)
        if let stored = try await call.replay() { return .stored(stored) }
        if isDryReplay { throw .dryReplay }
        if call.isRecorded { await call.markCaller() }
        if job.claims > 1, !call.isOnlyRecorded {
            call.superseded = cluster.state.skippedModelResponse(
                withPrefix: identity.prefix, by: identity.caller, of: key, step: holder.step)
        }
        return .missing(call)
    }
}
