package import Access
package import ClusterState
import FoundationEssentials
package import Orchestration
import RaftServer
import SwiftProtobuf

/// A step that a worker holds. Its extensions commit what the worker reports, under the lease.
package struct LeasedStep: Sendable {
    package let token: LeaseToken
    /// The job as it was when the lease was checked.
    package let job: JobView
    let cluster: any ClusterService
    let values: ValueStore
    private let recorder: JournalRecorder

    package init(
        _ job: JobView, token: LeaseToken, cluster: any ClusterService, values: ValueStore, journal: JournalRecorder
    ) {
        self.job = job
        self.token = token
        self.cluster = cluster
        self.values = values
        recorder = journal
    }

    package var key: TaskKey { job.task.key }

    /// Nil until the state machine version has a journal, and in a dry replay.
    package var journal: StepJournal? {
        job.isDryReplay ? nil : recorder.journal(ofStep: job.record.step, attempt: job.record.claims, of: key)
    }

    /// The error for a lease that has ended since it was checked.
    package var staleLease: WorkerError { .staleLease(cluster.state.task(key)?.status) }

    /// The step's checkpoint of that name in the current state.
    package func checkpoint(named name: String) -> CheckpointRecord? {
        cluster.state.checkpoint(name, of: key, step: token.step)
    }

    package func requireProtocolTwo(for subject: String) throws(WorkerError) {
        guard job.record.lease.isProtocolTwo else {
            throw .invalid(field: "lease", reason: "\(subject) needs a claim with protocol 2")
        }
    }

    /// Commits a command. By default it has no audit event, because every step has several.
    @discardableResult
    package func propose(_ body: Command.OneOf_Body, act: Act? = nil) async throws(WorkerError) -> Outcome {
        let outcome = try await cluster.commit(body, tenant: key.tenant, act: act)
        if case .rejected(let rejection) = outcome { throw error(for: rejection, of: body) }
        return outcome
    }

    package func error(for rejection: Rejection, of body: Command.OneOf_Body) -> WorkerError {
        switch rejection {
        case .fenced: return staleLease
        case .invalid(field: "wait"):
            let topics = Limits.version1.waitsPerSuspension
            return .invalid(
                field: "wait", reason: "must name waits of this step, each once, with at most \(topics) topics in all")
        case .invalid(field: "open_approvals"):
            return .tooLarge("a task can have \(Limits.version1.openApprovalsPerTask) open approvals")
        case .conversation(.full): return .tooLarge(ConversationRefusal.full.explanation)
        case .tooMany(let limit): return .tooLarge("a task can have \(limit) checkpoints")
        case .tooLarge(let limit):
            let subject =
                if case .jobReported = body {
                    "a result (cluster setting result_limit_bytes)"
                } else if limit == Limits.version1.checkpointBytes {
                    "one checkpoint of protocol 1, or the details of an approval request,"
                } else {
                    "all checkpoints of a task"
                }
            return .tooLarge("the limit for \(subject) is \(limit) bytes; \(Self.largeDataRemedy)")
        default: return .rejected(rejection)
        }
    }

    package static let largeDataRemedy = "store large data elsewhere and pass a reference"
}

extension LeaseToken {
    package var holder: StepHolder {
        var holder = StepHolder()
        holder.taskID = taskID
        holder.step = step
        holder.leaseSha256 = Data(id.bytes)
        return holder
    }
}

extension ClusterService {
    func commit(_ body: Command.OneOf_Body, tenant: String, act: Act? = nil) async throws(WorkerError) -> Outcome {
        do throws(RequestError) {
            return try await propose(body, tenant: tenant, act: act)
        } catch {
            throw .write(error)
        }
    }

    /// The state with every write that was acknowledged before the call.
    func acknowledgedState() async throws(WorkerError) -> ClusterState {
        do throws(RequestError) {
            return try await read(.strong)
        } catch {
            throw .read(error)
        }
    }
}

extension ClusterState {
    /// The bytes of a payload. One that is not in memory is read off the event loop.
    package func load(_ payload: Payload) async throws(WorkerError) -> [UInt8] {
        do throws(PayloadError) {
            if let bytes = try? content(of: payload, within: .memory) { return bytes }
            return try await reading { state in Result { () throws(PayloadError) in try state.content(of: payload) } }
                .get()
        } catch {
            throw .payload(error)
        }
    }
}
