import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

extension Cluster {
    static func withWorkers(nodes: Int = 2, slots: UInt32 = 4, settings: Settings = Settings()) throws -> Cluster {
        try Cluster(nodes: nodes, slots: slots, settings: settings, version: ClusterState.workersSince)
    }

    /// Nil if no step waits.
    mutating func claim(_ queue: String = "q", _ change: (inout JobsClaimed) -> Void = { _ in }) throws -> StepHolder? {
        let digest = [state.index.rawValue, 0, 0, 1].withUnsafeBytes { Data($0) }
        try request(
            .jobsClaimed(
                .with {
                    ($0.queues, $0.worker, $0.timeoutMilliseconds, $0.leaseSha256) = ([queue], "w", 3_000, [digest])
                    change(&$0)
                }))
        return StateHash(bytes: digest).flatMap(state.readableJob).map { job in
            .with { ($0.taskID, $0.step, $0.leaseSha256) = (job.task.key.id, job.record.step, digest) }
        }
    }

    @discardableResult
    mutating func report(
        _ holder: StepHolder, _ outcome: StepOutcomeCode = .completed,
        _ change: (inout StepCompleted) -> Void = { _ in }
    ) throws -> Applied {
        var report = StepCompleted()
        (report.taskID, report.step, report.outcomeCode) = (holder.taskID, holder.step, outcome)
        change(&report)
        return try request(.jobReported(.with { ($0.leaseSha256, $0.report) = (holder.leaseSha256, report) }))
    }

    @discardableResult
    mutating func save(_ name: String, _ value: String, by holder: StepHolder) throws -> Applied {
        try request(
            .checkpointSaved(.with { ($0.holder, $0.name, $0.value) = (holder, name, Payload(bytes: value.utf8)) }))
    }

    @discardableResult
    mutating func requestApproval(_ name: String, by holder: StepHolder) throws -> Applied {
        try request(
            .approvalRequested(
                .with {
                    ($0.holder, $0.name, $0.subject, $0.details) = (holder, name, "pay", Payload(bytes: "{}".utf8))
                }))
    }

    @discardableResult
    mutating func expire(_ holder: StepHolder, term: Term? = nil) throws -> Applied {
        let term = term ?? self.term
        return try propose(
            .leasesExpired(.with { ($0.proposerTerm, $0.leaseSha256) = (term.rawValue, [holder.leaseSha256]) }))
    }

    func checkpoint(_ name: String, of id: String) throws -> String? {
        try state.checkpoint(name, of: key(id), step: 0).map {
            String(decoding: try state.content(of: $0.value), as: UTF8.self)
        }
    }
}
