import APICore
import Access
import ClusterState
import FoundationEssentials
import JSON
import Logging
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry
import Workers

extension WorkRoutes {
    static let defaultLeaseSeconds: Int64 = 3
    static let longestLeaseSeconds: Int64 = Int64(Limits.version1.leaseMilliseconds / 1_000)

    private var waiters: ClaimWaiters { workers.waiters }

    func claim(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["queues", "worker", "max", "lease_seconds"])
        fields.require("queues")
        var command = JobsClaimed()
        command.queues = fields.queues() ?? []
        command.worker = fields.requiredText("worker", 1...Limits.version1.nameBytes)
        let seconds = fields.integer("lease_seconds", 2...Self.longestLeaseSeconds) ?? Self.defaultLeaseSeconds
        command.timeoutMilliseconds = UInt32(seconds) * 1_000
        let limit = Int(fields.integer("max", 1...Int64(Limits.version1.jobsPerClaim)) ?? 1)
        try fields.check()
        for queue in command.queues { try require(queue, call.caller) }
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        let worker = WorkerPresence.Worker(tenant: call.tenant, name: command.worker, queues: command.queues)
        workers.presence.claimBegins(worker)
        defer { workers.presence.claimEnds(worker) }
        let queues = command.queues.map { ClaimWaiters.Queue(tenant: call.tenant, name: $0) }
        repeat {
            let share = await share(of: queues, limit: limit, until: deadline, call)
            guard !share.isEmpty else { break }
            // Another node may have been faster.
            let jobs = try await lease(share, with: command, call)
            guard !jobs.isEmpty else { continue }
            return .json { json in
                json.name("jobs")
                json.array(of: jobs) { $0.raw($1) }
            }
        } while ContinuousClock.now < deadline && !Task.isCancelled
        try requireLeader()
        return Answer(status: 204)
    }

    private func share(
        of queues: [ClaimWaiters.Queue], limit: Int, until deadline: ContinuousClock.Instant, _ call: Call
    ) async -> ClaimWaiters.Share {
        let share = waiters.reserve(queues, limit: limit)
        guard share.isEmpty else { return share }
        guard ContinuousClock.now < deadline else {
            // A claim that does not wait still gets a step that was acknowledged by another node.
            _ = try? await cluster.newest()
            return waiters.reserve(queues, limit: limit)
        }
        return await context.waits.run(limit: limits.waiters) { [waiters] in
            await waiters.wait(queues, limit: limit, until: deadline)
        } ?? [:]
    }

    /// Commits a claim, and returns the documents of its jobs.
    private func lease(_ share: ClaimWaiters.Share, with claim: JobsClaimed, _ call: Call) async throws(Problem)
        -> [[UInt8]]
    {
        let secrets = (0..<share.values.reduce(0, +)).map { _ in LeaseToken.Secret() }
        do {
            defer { waiters.release(share) }
            // The worker may have gone, or its key may have been revoked, while it waited.
            if Task.isCancelled { return [] }
            guard context.access.current(call.caller)?.may(.workQueues) == true else {
                throw Problem(AccessRefusal.invalid)
            }
            var command = claim
            command.leaseSha256 = secrets.map { Data($0.id.bytes) }
            if case .rejected(let rejection) = try await propose(.jobsClaimed(command), call) {
                throw Problem(rejection)
            }
        }
        let state = cluster.state
        var documents: [[UInt8]] = []
        for secret in secrets {
            guard let job = state.job(leased: secret.id) else { continue }
            let token = LeaseToken(secret, for: job, at: state.revision)
            do throws(Problem) {
                documents.append(try await JobDocument(job, lease: token, in: state, tasks).encoded())
            } catch {
                await postpone(token, because: error, call)
            }
        }
        return documents
    }

    /// Puts back a job whose inputs cannot be read now, without counting an attempt.
    private func postpone(_ token: LeaseToken, because problem: Problem, _ call: Call) async {
        logger.info(
            "cannot read the inputs of a worker's step",
            metadata: ["task_id": "\(token.taskID)", "reason": "\(problem.detail ?? "")"])
        var command = JobReported()
        (command.leaseSha256, command.report.taskID, command.report.step) = (
            Data(token.id.bytes), token.taskID, token.step
        )
        (command.report.outcomeCode, command.report.sparesAttempt, command.report.retryMilliseconds) = (
            .retry, true, 2_000
        )
        _ = try? await propose(.jobReported(command), call)
    }
}
