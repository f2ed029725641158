package import APICore
package import ClusterState
import JSON
import Telemetry
package import Workers

/// Why a task, or one of its steps, is not running.
package struct WaitingReason: Equatable {
    package enum Kind: String, CaseIterable {
        case approval, held, dependencies, retry, limit, capacity, worker, delay, message, children
    }

    private static let noRoomForResults = "Waiting for room for its results (cluster setting admission_limit_bytes)."

    let kind: Kind
    package let message: String
    /// The dependencies that have not completed.
    private(set) var taskIDs: [String] = []
    /// When the next attempt may start, or a timeout ends the wait.
    private(set) var until: WallTime?

    private static func message(
        forQueued job: JobRecord, of task: TaskView, in state: ClusterState, workers: WorkerPresence
    ) -> String {
        let tenant = task.key.tenant
        let agent = task.spec.steps[Int(job.step)].agent
        let version = state.requiredVersion(of: job, tenant: tenant)
        let all = state.jobCounts(tenant: tenant, queue: job.queue)
        let own = version.isEmpty ? nil : state.versionCounts(tenant: tenant, queue: job.queue)[version]
        let counts = own ?? VersionCounts(running: all.running, queued: all.waiting)
        let queue = version.isEmpty ? job.queue : "\(job.queue) with version \(version)"
        if counts.running > 0 || workers.serves(job.queue, agent: agent, version: version, tenant: tenant) {
            let requirement = job.needsProtocolTwo ? " \(version.isEmpty ? "with" : "and") protocol 2" : ""
            return "Waiting for a free worker of \(queue)\(requirement); the queue length is \(counts.queued)."
        }
        if workers.serves(job.queue, version: version, tenant: tenant) {
            return "No worker of \(queue) has the agent \(agent)."
        }
        return "There is no worker for \(queue)."
    }

    /// Nil for a task that waits for nothing.
    package init?(_ task: TaskView, in state: ClusterState, now: ClusterMoment, workers: WorkerPresence) {
        let record = task.record
        guard !task.status.isTerminal, task.status != .cancelling else { return nil }
        let awaited = record.openApprovals
        if !record.revocation.isEmpty {
            kind = .held
            message = "Held because \(record.revocation). An administrator can reassign or cancel it."
        } else if !awaited.isEmpty {
            let steps = Set(awaited.map(\.step)).sorted().map { task.spec.steps[Int($0)].id }
            kind = .approval
            message = "Waiting for approval of \(steps.count == 1 ? "step" : "steps") \(steps.joined(separator: ", "))."
            until = awaited.compactMap { state.dueWall(of: $0) }.min().map { WallTime(unsigned: $0) }
        } else if let job = record.jobs.first(where: { !$0.hasLease }) {
            if job.resumeAt != 0 {
                (kind, message) = (.retry, "Backing off before attempt \(job.claims + 1).")
                until = now.wall(at: ClusterTime(microseconds: job.resumeAt))
            } else if case let queue = state.queue(tenant: task.key.tenant, name: job.queue), queue.resumeAt != 0 {
                kind = .limit
                message = "The queue \(job.queue) starts at most \(queue.perMinute) steps a minute."
            } else if state.isBraked(job.user), !state.mayLease(for: job.user, dueAt: job.dueAt) {
                let setting = state.exceedsHistoryShare(job.user) ? "history_limit_bytes" : "admission_limit_bytes"
                kind = .capacity
                message = "The checkpoints of its user's tasks exceed their share (cluster setting \(setting))."
            } else if !state.mayStartWork || !state.mayLease(for: job.user) {
                kind = .capacity
                message = Self.noRoomForResults
            } else {
                kind = .worker
                message = Self.message(forQueued: job, of: task, in: state, workers: workers)
            }
        } else if let suspension = record.suspensions.first {
            if !suspension.topics.isEmpty {
                kind = .message
                message = "Waiting for a message on \(Set(suspension.topics).sorted().joined(separator: ", "))."
            } else if !suspension.watchedChildren.isEmpty {
                kind = .children
                message = "Waiting for its children to finish."
            } else {
                kind = .delay
                message = "Waiting for the end of a delay."
            }
            until = state.dueWall(of: suspension).map { WallTime(unsigned: $0) }
        } else if task.status != .pending {
            return nil
        } else if record.awaitsTurn, state.turn(of: task.key)?.conversation.hasLoad == true {
            kind = .retry
            message = "Waiting for its conversation to be read from PostgreSQL."
        } else if record.awaitsTurn {
            kind = .dependencies
            message = "Waiting for the earlier turns of its conversation."
        } else if record.isRestoring {
            (kind, message) = (.retry, "Waiting for its checkpoints to be read from PostgreSQL.")
        } else if record.held, case let time = task.spec.automation.runAtWall, time != 0 {
            (kind, message, until) = (.held, "Held until its run_at time.", WallTime(unsigned: time))
        } else if record.held {
            (kind, message) = (.held, "Held until a user starts it, because auto_execute is false.")
        } else if !record.unmet.isEmpty {
            let count = record.unmet.count
            (kind, message) = (
                .dependencies, "Waiting for \(count) other \(count == 1 ? "task" : "tasks") to complete."
            )
            taskIDs = record.unmet
        } else if record.resumeAt != 0 {
            (kind, message) = (.retry, "Backing off before attempt \(record.attempt).")
            until = now.wall(at: ClusterTime(microseconds: record.resumeAt))
        } else if record.awaitedPermit.hasPrefix("key:") {
            let spec = task.spec
            (kind, message) = (
                .limit,
                "The limit of \(spec.concurrencyLimit) for the concurrency key \(spec.concurrencyKey) is reached."
            )
        } else if !record.awaitedPermit.isEmpty {
            let setting = record.awaitedPermit.hasPrefix("user:") ? "tasks_per_user" : "type_limits"
            let subject = record.awaitedPermit.replacing(":", with: " ", maxReplacements: 1)
            (kind, message) = (.limit, "The concurrency limit of \(subject) is reached (cluster setting \(setting)).")
        } else if !state.mayStartWork {
            kind = .capacity
            message = Self.noRoomForResults
        } else {
            let hasSlots = state.nodes.contains { $0.status == .available && $0.record.slots > 0 }
            kind = .capacity
            message =
                hasSlots
                ? "Waiting for a free slot; the queue length is \(state.counts.queued)."
                : "No node is available to run tasks."
        }
    }
}

extension JSONWriter {
    package mutating func waiting(_ reason: WaitingReason?) {
        name("waiting")
        if let reason { WaitingReason.shape.write(reason, to: &self) } else { null() }
    }
}

extension WaitingReason {
    package static let shape = ResponseShape<Self>([
        .string("reason") { $0.kind.rawValue }.documented(as: Schemas.word(Kind.allCases.map(\.rawValue))),
        .string("message") { $0.message },
        .strings("task_ids") { $0.taskIDs },
        .nullableTime("until") { $0.until },
    ])
}
