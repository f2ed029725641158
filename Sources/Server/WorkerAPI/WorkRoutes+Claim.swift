import APICore
import APISupport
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
    static let featuresPerClaim = 64
    static let featureBytes = 1...64
    static let defaultLeaseSeconds: Int64 = 3
    static let longestLeaseSeconds: Int64 = Int64(Limits.version1.leaseMilliseconds / 1_000)
    /// The size of a claim's response with protocol 2, apart from the fields that every job needs.
    private static let claimResponseBytes = 256 << 10
    /// With protocol 1, a response takes no further job beyond this.
    private static let largestResponseBytes = 8 << 20
    /// The slowest link on which a worker gets a response before its leases expire.
    private static let downloadBytesPerSecond = 500_000
    private static let longestPreparation = Duration.seconds(60)
    private static let postponementMilliseconds: UInt64 = 2_000

    private var waiters: ClaimWaiters { workers.waiters }

    func claim(_ call: Call) async throws(Problem) -> Answer {
        let known = [
            "queues", "worker", "agents", "max", "lease_seconds", "protocol", "version", "features", "conversations",
        ]
        var fields = try fields(of: call, known: known)
        fields.require("queues")
        var command = JobsClaimed()
        command.queues = fields.queues() ?? []
        command.worker = fields.requiredText("worker", 1...Limits.version1.nameBytes)
        let seconds = fields.integer("lease_seconds", 2...Self.longestLeaseSeconds) ?? Self.defaultLeaseSeconds
        command.timeoutMilliseconds = UInt32(seconds) * 1_000
        let limit = Int(fields.integer("max", 1...Int64(Limits.version1.jobsPerClaim)) ?? 1)
        command.agents =
            fields.texts("agents", 1...Limits.version1.identifierBytes, atMost: Limits.version1.agents) ?? []
        command.isProtocolTwo = fields.integer("protocol", 1...2) == 2
        command.version = fields.workerVersion() ?? ""
        let features = fields.texts("features", Self.featureBytes, atMost: Self.featuresPerClaim) ?? []
        // Every dry replay is for a version.
        command.supportsDryReplay = !command.version.isEmpty && features.contains("dry_replay")
        command.supportsConversations = fields.flag("conversations") == true && command.isProtocolTwo
        try fields.check()
        if command.isProtocolTwo || !command.agents.isEmpty, !cluster.state.keepsJournal {
            try await newest().require(version: ClusterState.journalSince, for: "a claim with agents or protocol 2")
        }
        if !command.version.isEmpty, !cluster.state.supportsWorkerVersions {
            try await newest().require(version: ClusterState.workerVersionsSince, for: "a claim with a version")
        }
        if command.supportsConversations, !cluster.state.supportsConversations {
            try await newest().require(version: ClusterState.conversationsSince, for: "a claim with conversations")
        }
        for queue in command.queues { try require(queue, call.caller) }
        let permitted = try QueueAccess(call.caller, in: cluster.state).restricting(command)
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        command.queues.forEach(divergences.prepare)
        let worker = WorkerPresence.Worker(permitted, tenant: call.tenant)
        workers.presence.claimBegins(worker)
        defer { workers.presence.claimEnds(worker) }
        repeat {
            guard let caller = context.access.current(call.caller) else { throw Problem(AccessRefusal.invalid) }
            let allowed = try QueueAccess(caller, in: cluster.state).restricting(command)
            // The caller's team may get another agent while the claim waits.
            let end = caller.scope == nil ? deadline : min(deadline, .now + .seconds(1))
            let share = await share(
                for: ClaimWaiters.Request(allowed, tenant: call.tenant, limit: limit), until: end, call)
            if share.isEmpty, ContinuousClock.now < end { break }
            guard !share.isEmpty else { continue }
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
        for request: ClaimWaiters.Request, until deadline: ContinuousClock.Instant, _ call: Call
    ) async -> ClaimWaiters.Share {
        guard ContinuousClock.now < deadline else {
            // A claim that does not wait also gets the steps that other nodes have acknowledged.
            _ = try? await cluster.newest()
            return waiters.reserve(request)
        }
        let share = waiters.reserve(request)
        guard share.isEmpty else { return share }
        return await context.waits.run(limit: limits.waiters) { [waiters] in
            await waiters.wait(request, until: deadline)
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
            guard let caller = context.access.current(call.caller), caller.may(.workQueues) else {
                throw Problem(AccessRefusal.invalid)
            }
            var command = try QueueAccess(caller, in: cluster.state).restricting(claim)
            if cluster.state.supportsTeams { command.grant = caller.grant(in: cluster.state) }
            command.leaseSha256 = secrets.map { Data($0.id.bytes) }
            if case .rejected(let rejection) = try await propose(.jobsClaimed(command), call) {
                throw Problem(rejection)
            }
        }
        let state = cluster.state
        let leases = secrets.map(\.id)
        var preparing: Task<Void, Never>?
        defer { preparing?.cancel() }
        var documents: [[UInt8]] = []
        var bytes = 0
        for secret in secrets {
            guard let job = state.readableJob(leased: secret.id) else { continue }
            let token = LeaseToken(secret, for: job, at: state.revision)
            let step = step(of: job, token)
            // The log has limited the claim by all but the results of other tasks.
            guard bytes <= Self.largestResponseBytes else {
                _ = try? await step.complete(.release, at: clock())
                continue
            }
            var document = JobDocument(job, lease: token, in: state)
            if preparing == nil, document.mayBeLarge {
                preparing = workers.leases.hold(leases, for: Self.longestPreparation)
            }
            do throws(Problem) {
                let room = claim.isProtocolTwo ? Self.claimResponseBytes - bytes : nil
                try await document.load(in: state, tasks, values, within: room)
                documents.append(document.encoded())
                bytes += documents[documents.count - 1].count
            } catch {
                await giveUp(step, because: error)
            }
        }
        let seconds = bytes / Self.downloadBytesPerSecond
        if seconds > 0 { workers.leases.hold(leases, for: .seconds(seconds + 1)) }
        return documents
    }

    /// `POST /api/v1/work/job`
    func readJob(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        try fields.check()
        let step = try await readingLease(text, call)
        let state = cluster.state
        var document = JobDocument(step.job, lease: step.token, in: state)
        try await document.load(in: state, tasks, values, within: nil)
        return .json(document.encoded())
    }

    /// Fails a step whose inputs are lost, and postpones one whose inputs cannot be read now.
    private func giveUp(_ step: LeasedStep, because problem: Problem) async {
        let message = "an input of the step cannot be read: \(problem.detail ?? "")"
        guard !step.job.isDryReplay else {
            _ = try? await step.complete(.replay(.failed, message: message), at: clock())
            return
        }
        guard problem.code == .valueLost else {
            logger.info(
                "cannot read the inputs of a worker's step",
                metadata: ["task_id": "\(step.key.id)", "reason": "\(problem.detail ?? "")"])
            try? await step.postpone(milliseconds: Self.postponementMilliseconds)
            return
        }
        let failure = WorkerOutcome.error(message: message, mayRetry: false, retryMilliseconds: nil)
        _ = try? await step.complete(.failure(failure, traceback: nil, forgotten: []), at: clock())
    }
}
