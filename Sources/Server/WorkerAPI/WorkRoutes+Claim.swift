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

    private struct Claim {
        var command: JobsClaimed
        let limit: Int
        let isProtocolThree: Bool
        var isInFlush = false
    }

    private func readClaim(_ call: Call) async throws(Problem) -> Claim {
        let known = [
            "queues", "worker", "agents", "max", "lease_seconds", "protocol", "version", "features", "conversations",
            "only_backtests",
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
        let version = fields.integer("protocol", 1...3) ?? 1
        command.isProtocolTwo = version >= 2
        command.version = fields.workerVersion() ?? ""
        let features = fields.texts("features", Self.featureBytes, atMost: Self.featuresPerClaim) ?? []
        // Every dry replay is for a version.
        command.supportsDryReplay = !command.version.isEmpty && features.contains("dry_replay")
        command.supportsBacktests =
            features.contains("backtest") && command.isProtocolTwo
            && cluster.state.machineVersion >= ClusterState.backtestsSince
        command.supportsConversations = fields.flag("conversations") == true && command.isProtocolTwo
        command.takesOnlyBacktests = fields.flag("only_backtests") ?? false
        try fields.check()
        if command.takesOnlyBacktests {
            try await newest().require(version: ClusterState.verdictsSince, for: "a claim with only_backtests")
        }
        if version == 3, !cluster.state.supportsBatches {
            try await newest().require(version: ClusterState.batchesSince, for: "a claim with protocol 3")
        }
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
        command.queues.forEach(divergences.prepare)
        return Claim(command: command, limit: limit, isProtocolThree: version == 3)
    }

    /// The claim as the caller may make it now. Its key may have been revoked while it waited.
    private func authorized(_ claim: Claim, _ call: Call) throws(Problem) -> JobsClaimed {
        guard let caller = context.access.current(call.caller), caller.may(.workQueues) else {
            throw Problem(AccessRefusal.invalid)
        }
        var command = try QueueAccess(caller, in: cluster.state).restricting(claim.command)
        if cluster.state.supportsTeams { command.grant = caller.grant(in: cluster.state) }
        return command
    }

    /// `POST /api/v1/work/claim`
    func claim(_ call: Call) async throws(Problem) -> Answer {
        var claim = try await readClaim(call)
        let worker = WorkerPresence.Worker(try authorized(claim, call), tenant: call.tenant)
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        workers.presence.claimBegins(worker)
        defer { workers.presence.claimEnds(worker) }
        // A hand-off and this node's own command both use it, so the worker gets the step whichever comes first.
        let first = LeaseToken.Secret()
        var offer: ClaimNotice?
        defer { if let offer { workers.handOffs.withdraw(offer, lease: first.id) } }
        repeat {
            let allowed = try authorized(claim, call)
            var request = ClaimWaiters.Request(allowed, tenant: call.tenant, limit: claim.limit)
            // The caller's team may get another agent while the claim waits.
            let isScoped = context.access.current(call.caller)?.scope != nil
            let end = isScoped ? min(deadline, .now + .seconds(1)) : deadline
            let mayWait = ContinuousClock.now < end
            // A claim that does not wait also gets the steps that other nodes have acknowledged.
            if !mayWait { _ = try? await cluster.newest() }
            var share = waiters.reserve(request)
            if share.isEmpty, mayWait {
                if claim.isProtocolThree, !allowed.takesOnlyBacktests, offer == nil {
                    offer = workers.handOffs.offer(allowed, lease: first.id, tenant: call.tenant, until: deadline)
                    if let offer { claim.command.offer = offer.claim.offer }
                }
                request.offeredLease = offer == nil ? nil : first.id
                share = await waitForShare(request, until: end)
            }
            let secrets = [first] + (0..<share.values.reduce(0, +)).dropFirst().map { _ in LeaseToken.Secret() }
            // Another node may have been faster.
            let jobs = try await leaseJobs(for: claim, share, under: secrets, call)
            if !jobs.isEmpty {
                offer = nil
                if share.isEmpty { handedSteps.increment() }
                return Self.answer(jobs: jobs)
            }
            if Task.isCancelled || share.isEmpty && ContinuousClock.now < end { break }
        } while ContinuousClock.now < deadline
        try requireLeader()
        return Answer(status: 204)
    }

    /// The claim of a flush, which never waits.
    /// - Parameter expected: how many steps the commands before it may make ready.
    func claim(inFlush call: Call, expected: Int) async throws(Problem) -> Answer {
        var claim = try await readClaim(call)
        guard claim.isProtocolThree else { throw .invalid("protocol", "must be 3 in a flush") }
        claim.isInFlush = true
        var allowed = try authorized(claim, call)
        let worker = WorkerPresence.Worker(allowed, tenant: call.tenant)
        // The flush must not wait for the record of a backtest.
        allowed.supportsBacktests = false
        claim.command.supportsBacktests = false
        workers.presence.claimBegins(worker)
        defer { workers.presence.claimEnds(worker) }
        let share = waiters.reserve(ClaimWaiters.Request(allowed, tenant: call.tenant, limit: claim.limit))
        let secrets = (0..<min(claim.limit, share.values.reduce(expected, +))).map { _ in LeaseToken.Secret() }
        guard !secrets.isEmpty else { return Answer(status: 204) }
        let jobs = try await leaseJobs(for: claim, share, under: secrets, call)
        return jobs.isEmpty ? Answer(status: 204) : Self.answer(jobs: jobs)
    }

    private static func answer(jobs: [[UInt8]]) -> Answer {
        .json { json in
            json.name("jobs")
            json.array(of: jobs) { $0.raw($1) }
        }
    }

    private func waitForShare(_ request: ClaimWaiters.Request, until deadline: ContinuousClock.Instant) async
        -> ClaimWaiters.Share
    {
        await context.waits.run(limit: limits.waiters) { [waiters] in
            await waiters.wait(request, until: deadline)
        } ?? [:]
    }

    /// Releases the steps if the worker has gone or gets an error, so that they do not wait for their leases to expire.
    private func leaseJobs(
        for claim: Claim, _ share: ClaimWaiters.Share, under secrets: [LeaseToken.Secret], _ call: Call
    ) async throws(Problem) -> [[UInt8]] {
        var undelivered = secrets
        defer {
            for secret in undelivered { workers.handOffs.withdraw(lease: secret.id) }
        }
        if !share.isEmpty || claim.isInFlush { try await commit(claim, share, under: secrets, call) }
        if Task.isCancelled { return [] }
        let jobs = try await documents(leasedUnder: secrets, for: claim, call)
        if Task.isCancelled { return [] }
        undelivered = []
        return jobs
    }

    private func commit(
        _ claim: Claim, _ share: ClaimWaiters.Share, under secrets: [LeaseToken.Secret], _ call: Call
    ) async throws(Problem) {
        defer { waiters.release(share) }
        // The worker may have gone while it waited.
        if Task.isCancelled { return }
        var command = try authorized(claim, call)
        command.leaseSha256 = secrets.map { Data($0.id.bytes) }
        if case .rejected(let rejection) = try await propose(.jobsClaimed(command), call) { throw Problem(rejection) }
    }

    private func documents(leasedUnder secrets: [LeaseToken.Secret], for claim: Claim, _ call: Call)
        async throws(Problem) -> [[UInt8]]
    {
        // A hand-off has the permissions that the caller had when it began to wait.
        let agents = claim.command.hasOffer ? try authorized(claim, call).agents : []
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
            guard bytes <= Self.largestResponseBytes, agents.isEmpty || agents.contains(job.plan.agent) else {
                _ = try? await step.complete(.release, at: clock())
                continue
            }
            var document = JobDocument(job, lease: token, in: state)
            if preparing == nil, document.mayBeLarge {
                preparing = workers.leases.hold(leases, for: Self.longestPreparation)
            }
            do throws(Problem) {
                let room = claim.command.isProtocolTwo ? Self.claimResponseBytes - bytes : nil
                if let run = try await self.document(ofRun: step, within: room) {
                    document = run
                } else if claim.isInFlush, !job.task.spec.dependsOn.isEmpty {
                    // The other results of the flush must not wait for PostgreSQL.
                    document.isDeferred = true
                } else {
                    try await document.load(in: state, tasks, values, within: room)
                    // With protocol 1, no job is deferred.
                    if room == nil { try await copyInputFiles(of: document, job) }
                }
                if claim.isProtocolThree, job.task.spec.isTurn, let room {
                    document.opening = try? await opening(ofTurn: step, within: room)
                }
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
        if let run = try await self.document(ofRun: step, within: nil) { return .json(run.encoded()) }
        let state = cluster.state
        var document = JobDocument(step.job, lease: step.token, in: state)
        try await document.load(in: state, tasks, values, within: nil)
        try await copyInputFiles(of: document, step.job)
        return .json(document.encoded())
    }

    /// Fails a step whose inputs are lost, and postpones one whose inputs cannot be read now.
    private func giveUp(_ step: LeasedStep, because problem: Problem) async {
        let cause = problem.detail ?? ""
        let message = step.job.backtestPlace == nil ? "an input of the step cannot be read: \(cause)" : cause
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
