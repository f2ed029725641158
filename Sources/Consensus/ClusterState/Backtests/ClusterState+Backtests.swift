import FoundationEssentials
import Raft
import SwiftProtobuf

/// A backtest offers its runs as dry replays, a few at a time (`design/backtests.md`).
extension ClusterState {
    mutating func apply(_ command: BacktestRequested) -> Outcome {
        guard isBounded(command) else { return .rejected(.invalid(field: "backtest")) }
        if let rejection = makeRoomForBacktest(of: command.spec.grant.user) { return .rejected(rejection) }
        var backtest = BacktestRecord()
        backtest.id = currentRevision.rawValue
        backtest.tenant = entry.tenant
        backtest.spec = command.spec
        backtest.createdWall = entry.wallTime
        backtest.runs = command.runs.map { requested in
            var run = BacktestRun()
            run.taskID = requested.taskID
            run.step = requested.step
            run.isControl = requested.isControl
            return run
        }
        advance(&backtest)
        return .done(count: backtest.id)
    }

    private func isBounded(_ command: BacktestRequested) -> Bool {
        let spec = command.spec
        let identifiers = [spec.team, spec.agent, spec.queue, spec.scorer]
        return (1...BacktestLimits.runs).contains(command.runs.count) && spec.owners.count <= command.runs.count
            && command.runs.allSatisfy { $0.isValid(tenant: entry.tenant, limits) }
            && identifiers.allSatisfy { $0.utf8.count <= limits.identifierBytes } && spec.grant.isBounded(limits)
            && WorkerVersion.isValidOrEmpty(spec.version) && spec.model.utf8.count <= limits.nameBytes
            && spec.prompt.utf8.count <= BacktestLimits.promptBytes && WorkerVersion.isValidOrEmpty(spec.controlVersion)
    }

    /// The user with the most finished backtests loses the oldest.
    private mutating func makeRoomForBacktest(of user: String) -> Rejection? {
        let all = backtests
        func count(of user: String, isRunning: Bool) -> Int {
            all.count { $0.isRunning == isRunning && Bytes.equal($0.spec.grant.user, user) }
        }
        guard count(of: user, isRunning: true) < BacktestLimits.runningPerUser else {
            return .tooMany(limit: UInt64(BacktestLimits.runningPerUser))
        }
        guard all.count >= BacktestLimits.kept else { return nil }
        let finished = all.filter { !$0.isRunning }
        let counts = finished.map { count(of: $0.spec.grant.user, isRunning: false) }
        guard let place = counts.max().flatMap(counts.firstIndex) else {
            return .overloaded(retryAfterSeconds: limits.overloadRetrySeconds)
        }
        removeBacktest(finished[place])
        return nil
    }

    /// Offers further runs or ends the backtest, and writes its row.
    private mutating func advance(_ backtest: inout BacktestRecord) {
        while backtest.openRuns.count < BacktestLimits.openRuns, backtest.nextRun < backtest.runs.count {
            offerNextRun(of: &backtest)
        }
        if backtest.openRuns.isEmpty { backtest.endedWall = max(1, entry.wallTime) }
        putBacktest(backtest)
    }

    private mutating func offerNextRun(of backtest: inout BacktestRecord) {
        let number = Int(backtest.nextRun)
        let spec = backtest.spec
        var replay = ReplayRecord()
        replay.tenant = backtest.tenant
        replay.taskID = backtest.runs[number].taskID
        replay.expiresAt = position.now.adding(milliseconds: BacktestLimits.runMilliseconds).microseconds
        replay.job.kindCode = .backtest
        replay.job.backtest.backtest = backtest.id
        replay.job.backtest.run = backtest.nextRun
        replay.job.step = backtest.runs[number].step
        replay.job.queue = spec.queue
        replay.job.agent = spec.agent
        replay.job.version = backtest.runs[number].isControl ? spec.controlVersion : spec.version
        replay.job.user = spec.grant.user
        replay.job.isTurn = spec.isConversation
        replay.job.needsProtocolTwo = true
        replay.job.dueAt = freeReplayKey
        putReplay(replay)
        backtest.runs[number].replay = replay.job.dueAt
        backtest.openRuns.append(backtest.nextRun)
        backtest.nextRun += 1
    }

    // MARK: The end of a run

    /// A run that is offered again starts from nothing, except for what it has spent.
    mutating func restartRun(at place: BacktestPlace) {
        guard var backtest = backtest(place.backtest), backtest.openRuns.contains(place.run) else { return }
        backtest.runs[Int(place.run)].clearAfter()
        putBacktest(backtest)
    }

    func isValid(_ report: BacktestReport, at place: BacktestPlace) -> Bool {
        let limit = BacktestLimits.comparisonBytes(amongRuns: backtest(place.backtest)?.runs.count ?? 1)
        return report.outcomeCode != .undecided && BacktestOutcomeCode.allCases.contains(report.outcomeCode)
            && report.comparison.byteCount <= limit
    }

    mutating func endRun(at place: BacktestPlace, with report: BacktestReport) {
        guard var backtest = backtest(place.backtest), backtest.openRuns.contains(place.run) else { return }
        var run = backtest.runs[Int(place.run)]
        run.outcomeCode = report.outcomeCode
        run.before = report.before
        run.after.add(report.reused)
        // The task may have expired or been deleted since the node has read its record.
        let hasExpired = report.taskCompletedWall > 0 && report.taskCompletedWall < tasksExpiredWall
        let mayCopy = !hasExpired && TaskKey(tenant: backtest.tenant, id: run.taskID).map(isDeleted) == false
        if mayCopy, startScorer(report, within: backtest.nextScoreBudget) {
            run.scoreMicroUsd = backtest.nextScoreBudget
            run.scoreTaskID = report.scoreTaskID
        } else {
            backtest.openRuns.removeAll { $0 == place.run }
        }
        backtest.runs[Int(place.run)] = run
        if mayCopy { store(report.comparison, ofRun: Int(place.run), in: backtest) }
        advance(&backtest)
    }

    /// If no worker has come for this run, the runs that were not offered yet fail with it.
    mutating func expireRun(_ replay: ReplayRecord) {
        let place = replay.job.backtest
        guard var backtest = backtest(place.backtest), backtest.openRuns.contains(place.run) else { return }
        if replay.job.hasLease {
            return endRun(at: place, with: BacktestReport(failure: "the run has taken more than an hour"))
        }
        for number in backtest.runs.indices.dropFirst(Int(backtest.nextRun)) {
            backtest.runs[number].outcomeCode = .failed
        }
        backtest.nextRun = UInt32(backtest.runs.count)
        putBacktest(backtest)
        endRun(at: place, with: BacktestReport(failure: "no worker has claimed the run within an hour"))
    }

    private mutating func store(_ comparison: BacktestComparison, ofRun number: Int, in backtest: BacktestRecord) {
        let run = backtest.runs[number]
        var document = DocumentRecord()
        document.body = Data(CanonicalEncoder.bytes(of: comparison))
        document.tags = run.scoreTaskID.isEmpty ? [run.taskID] : [run.taskID, run.scoreTaskID]
        document.expiresAt = position.now.adding(milliseconds: BacktestLimits.comparisonMilliseconds).microseconds
        putDocument(document, at: comparisonKey(ofRun: number, in: backtest))
    }

    // MARK: Scores

    private mutating func startScorer(_ report: BacktestReport, within budget: UInt64) -> Bool {
        guard report.hasScoreTask, budget > 0 else { return false }
        var submission = SubmitTask()
        submission.taskID = report.scoreTaskID
        submission.spec = report.scoreTask
        submission.spec.budgetMicroUsd = budget
        if case .task = apply(submission) { return true }
        return false
    }

    /// A scorer has a copy of the scored task's data, so it must not outlive the comparison, which goes with that task.
    mutating func orphanScorer(of comparison: DocumentRecord, at key: BytesKey) {
        guard let tenant = key.tenantAndName?.tenant, let id = comparison.tags.dropFirst().first,
            let scorer = TaskKey(tenant: tenant, id: id), deletion(scorer)?.isErasure != true
        else { return }
        putDocument(DocumentRecord(), at: documentKey(tenant, DocumentName.orphanedScorer, id))
    }

    mutating func apply(_ command: BacktestScored) -> Outcome {
        let number = command.place.run
        guard command.score.utf8.count <= BacktestLimits.scoreBytes else { return .rejected(.invalid(field: "score")) }
        guard var backtest = ownBacktest(command.place.backtest), backtest.openRuns.contains(number),
            !backtest.runs[Int(number)].scoreTaskID.isEmpty
        else { return .done(count: 0) }
        backtest.runs[Int(number)].score = command.score
        backtest.runs[Int(number)].scoreMicroUsd = command.costMicroUsd
        backtest.openRuns.removeAll { $0 == number }
        advance(&backtest)
        return .done(count: 1)
    }

    // MARK: Cancelling and deleting

    mutating func apply(_ command: BacktestEnded) -> Outcome {
        guard var backtest = ownBacktest(command.backtest) else { return .done(count: 0) }
        if backtest.isRunning {
            for number in backtest.openRuns.map({ Int($0) }) {
                let run = backtest.runs[number]
                if run.outcomeCode == .undecided {
                    removeReplay(NumberKey(run.replay))
                } else {
                    var cancellation = CancelTask()
                    cancellation.taskID = run.scoreTaskID
                    cancellation.requestedBy = backtest.spec.grant.user
                    _ = apply(cancellation)
                    let scorer = TaskKey(tenant: backtest.tenant, id: run.scoreTaskID).flatMap { tables.tasks[$0] }
                    backtest.runs[number].scoreMicroUsd = scorer?.spentMicroUSD ?? 0
                }
            }
            backtest.isCancelled = true
            backtest.openRuns = []
            backtest.nextRun = UInt32(backtest.runs.count)
            advance(&backtest)
        }
        if command.deletes { removeBacktest(backtest) }
        return .done(count: 1)
    }

    // MARK: Rows

    func ownBacktest(_ id: UInt64) -> BacktestRecord? {
        backtest(id).flatMap { Bytes.equal($0.tenant, entry.tenant) ? $0 : nil }
    }

    mutating func putBacktest(_ backtest: BacktestRecord) {
        tables.backtests.put(backtest, at: NumberKey(backtest.id), &entry.changes)
    }

    private mutating func removeBacktest(_ backtest: BacktestRecord) {
        for number in backtest.runs.indices { removeDocument(comparisonKey(ofRun: number, in: backtest)) }
        tables.backtests.remove(NumberKey(backtest.id), &entry.changes)
    }
}
