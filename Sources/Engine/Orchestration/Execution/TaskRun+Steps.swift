import AgentRuntime
import ClusterState
import Logging
import Storage
import SwiftProtobuf
import TextEncoding

// Running steps, and what their ends mean for the plan.
extension TaskRun {
    /// Runs one step until it has ended, was cancelled, or this node must let go of it. Nothing of it is left running.
    ///
    /// Call it in a task of its own: fencing cancels that task.
    func runStep(_ ordinal: UInt32, of view: TaskView) async -> StepEnd {
        let (end, wasFenced) = await fence.watching { await work(ordinal, of: view) }
        // It may have ended in the same moment: a result that is there is kept, and committed as soon as that can be.
        if case .reported = end { return end }
        return wasFenced ? .fenced : end
    }

    private func work(_ ordinal: UInt32, of view: TaskView) async -> StepEnd {
        let read = await cluster.state.reading { state in
            Result { () throws(PayloadError) in try state.inlined(view.spec) }
        }
        var spec: TaskSpec
        switch read {
        case .success(let whole): spec = whole
        case .failure(let error):
            // A task that has ended meanwhile has taken its parameters along.
            guard isOurs else { return .cancelled }
            return .reported(StepRunner.failed("the parameters cannot be read: \(error)", after: 0))
        }
        // The agent shortens its work to fit this, unless it can ask for more.
        spec.budgetMicroUsd = spec.asksForBudget ? .max : cluster.state.budget(of: key) ?? 0
        let surroundings: StepRunner.Surroundings
        do {
            var earlier: [EarlierResult] = []
            if !spec.dependsOn.isEmpty || !spec.steps[Int(ordinal)].needs.isEmpty {
                earlier = try await EarlierResults(state: cluster.state, archive: archive).before(ordinal, of: key)
            }
            surroundings = self.surroundings(of: ordinal, in: view, after: earlier)
        } catch let fault as DependencyFault {
            return .reported(
                StepRunner.failed(fault.message, after: 0, retry: fault.isTemporary ? .onceReadable : .never))
        } catch {
            let reason = "cannot read the results of the task's dependencies: \(error)"
            return .reported(StepRunner.failed(reason, after: 0, retry: .onceReadable))
        }
        expenses.begin(ordinal)
        defer { expenses.end(ordinal) }
        let step = spec.steps[Int(ordinal)]
        let report = await counters.steps.observe(step.agent, of: key) {
            await runner.run(step, of: spec, in: surroundings)
        }
        await surroundings.stream?.finish()
        if let report { return .reported(report) }
        // A tool may give up by itself. Without a report nobody would run the task any more, and it would never end.
        guard !Task.isCancelled, isOurs, currentView?.status == .executing else { return .cancelled }
        return .reported(
            StepRunner.failed("a tool was interrupted, but not by the cluster", after: 0, retry: .afterPause))
    }

    /// What the step needs of the cluster's state, which nobody keeps while the step runs: see `KnownAgents`.
    @inline(never)
    private func surroundings(of ordinal: UInt32, in view: TaskView, after earlier: [EarlierResult])
        -> StepRunner.Surroundings
    {
        let state = cluster.state
        let steps = view.spec.steps
        let journal = runner.journal?.journal(ofStep: ordinal, attempt: view.record.attempt, of: key)
        return StepRunner.Surroundings(
            taskID: key.id, idempotencyKey: view.idempotencyKey,
            agents: KnownAgents(runner.catalog, in: state, forStep: ordinal, of: view),
            earlier: earlier,
            effects: StepEffects(run: self, ordinal: ordinal),
            checkpoints: state.machineVersion < ClusterState.workersSince
                ? nil : StepCheckpoints(run: self, ordinal: ordinal),
            account: { [cluster, key] in cluster.state.account(ofStep: ordinal, of: key) },
            meter: { MeteredReasoner(reasoner: $0, run: self, ordinal: ordinal, journal: journal) },
            resultLimitBytes: view.record.resultLimitBytes,
            deadline: deadline(of: view),
            inputs: runner.inputs.map { StepInputs(run: self, spec: view.spec, services: $0) }, journal: journal,
            stream: state.keepsStreams ? StepStream(run: self, ordinal: ordinal) : nil
        ) { [self] progress in
            let done = cluster.state.task(key)?.progressPercent ?? 0
            reporter.tell(
                key, attempt: view.record.attempt, percent: min(99, done + progress.percent / steps.count),
                agent: steps[Int(ordinal)].agent, step: progress.step)
        }
    }

    /// The log says when a task is too late. This one, a little later, is for calls that would outlast it.
    private func deadline(of view: TaskView) -> ContinuousClock.Instant? {
        let state = cluster.state
        guard let due = state.deadlineWall(of: view.record) else { return nil }
        let left = due - min(due, state.wallTimeMicroseconds)
        return .now + .microseconds(Int64(clamping: left)) + Self.deadlineGrace
    }

    private static let deadlineGrace = Duration.seconds(2)

    /// When models must have answered, so that a task whose models are silent still ends with what its tools have found. Nil for a
    /// task without a deadline.
    var answerDeadline: ContinuousClock.Instant? {
        guard let view = cluster.state.task(key), let end = deadline(of: view) else { return nil }
        let whole = Duration.milliseconds(Int64(clamping: view.spec.deadlineMilliseconds))
        return end - Self.deadlineGrace - min(whole / 5, Self.longestReserve)
    }

    private static let longestReserve = Duration.seconds(1)

    // MARK: Ends

    /// Commits a finished step, and with the last one the end of the task. Returns whether the run goes on.
    func complete(_ ordinal: UInt32, _ report: StepReport) async -> Bool {
        var report = report
        if report.retry != .never, cluster.state.machineVersion >= ClusterState.waitingSince {
            if cluster.state.hasAttemptsLeft(key) || sparesAttempt(report) {
                report.outcome = .retry
            } else {
                report.failure?.reasonCode = .maxAttempts
            }
        }
        var result = await commit(ordinal, report)
        if case .refused(let reason) = result {
            // A result that the cluster does not take must not hold the task for ever.
            report = StepRunner.failed("the result was rejected: \(reason)", after: report.durationMilliseconds)
            result = await commit(ordinal, report)
        }
        switch result {
        case .committed:
            expenses.book(ordinal)
            return currentView?.status.isTerminal == false
        case .refused(let reason):
            await fail("the step's completion was rejected: \(reason)")
            return false
        case .taken, .stopped: return false
        }
    }

    private func commit(
        _ ordinal: UInt32, _ report: StepReport
    ) async -> CommitResult {
        let finish: Finish?
        do throws(PayloadError) {
            finish = report.outcome == .retry ? nil : try await finishIfLast(ordinal, report)
        } catch {
            return isOurs ? .refused("the result of an earlier step cannot be read: \(error)") : .taken
        }
        guard Self.exceedsCommand(report.payload) || Self.exceedsCommand(finish?.result) else {
            return await commit(completion(of: ordinal, report, payload: report.payload, finish: finish))
        }
        return await uploadAndCommit(ordinal, report, finish: finish)
    }

    @inline(never)
    private func uploadAndCommit(_ ordinal: UInt32, _ report: StepReport, finish: Finish?) async -> CommitResult {
        var (payload, whole) = (report.payload, finish)
        if let result = await uploadIfLarge(&payload) { return result }
        if case .result(var own)? = whole?.resultSource {
            var large: Payload? = own
            if let result = await uploadIfLarge(&large) { return result }
            own = large ?? own
            whole?.resultSource = .result(own)
        }
        return await commit(completion(of: ordinal, report, payload: payload, finish: whole))
    }

    @inline(never)
    private func completion(of ordinal: UInt32, _ report: StepReport, payload: Payload?, finish: Finish?)
        -> Command.OneOf_Body
    {
        .stepCompleted(
            .with {
                $0.taskID = key.id
                $0.epoch = epoch.rawValue
                $0.step = ordinal
                $0.outcomeCode = report.outcome
                if let payload { $0.result = payload }
                $0.summary = report.summary
                if let usage = usage(of: ordinal, report) { $0.usage = usage }
                $0.durationMilliseconds = report.durationMilliseconds
                if let quality = report.qualityPpm { $0.qualityPpm = quality }
                if let failure = report.failure { $0.failure = failure }
                if let finish { $0.finish = finish }
                guard report.outcome == .retry else { return }
                if report.retry == .afterPause || report.retry == .onceReadable {
                    $0.retryMilliseconds = retryPause()
                }
                $0.sparesAttempt = sparesAttempt(report)
            })
    }

    private func sparesAttempt(_ report: StepReport) -> Bool {
        report.retry == .onceRequestDecided
            || report.retry == .onceReadable && cluster.state.machineVersion >= ClusterState.promptStepsSince
    }

    private func retryPause() -> UInt64 {
        RetryDelay.milliseconds(after: cluster.state.task(key).map { $0.record.attempt - $0.record.runAttempt } ?? 0)
    }

    /// Nothing runs and nothing can begin: either all has ended, or what is left waits for its next attempt or for approval.
    @inline(never)
    func park() async {
        let finish: Finish?
        do throws(PayloadError) {
            finish = try await finishIfLast(nil, nil)
        } catch {
            return await fail("the result of an earlier step cannot be read: \(error)")
        }
        let end = await commit(
            finish.map { finish in
                .taskFinished(
                    .with {
                        $0.taskID = key.id
                        $0.epoch = epoch.rawValue
                        $0.finish = finish
                    })
            }
                ?? .taskParked(
                    .with {
                        $0.taskID = key.id
                        $0.epoch = epoch.rawValue
                    }))
        if case .refused(let reason) = end { await fail("no step of the plan can start: \(reason)") }
    }

    /// Skips, one after the other, what needs a step that did not succeed. Returns whether the run goes on.
    ///
    /// Only what has failed in the log dooms another step: were it the other way round, a node that died in between would leave
    /// steps skipped for a failure that the next attempt may not repeat.
    @inline(never)
    func skipDoomed(_ spec: TaskSpec) async -> Bool {
        while let ordinal = doomedStep(in: spec) {
            let finish: Finish?
            do throws(PayloadError) {
                finish = try await finishIfLast(ordinal, nil)
            } catch {
                if isOurs { await fail("the result of an earlier step cannot be read: \(error)") }
                return false
            }
            let result = await commit(
                .stepCompleted(
                    .with {
                        $0.taskID = key.id
                        $0.epoch = epoch.rawValue
                        $0.step = ordinal
                        $0.outcomeCode = .skipped
                        if let finish { $0.finish = finish }
                    }))
            switch result {
            case .committed: if finish != nil { return false }
            case .refused(let reason):
                await fail("a step could not be skipped: \(reason)")
                return false
            case .taken, .stopped: return false
            }
        }
        return true
    }

    @inline(never)
    func doomedStep(in spec: TaskSpec) -> UInt32? {
        guard spec.steps.contains(where: { !$0.needs.isEmpty }), !cluster.state.takesTurns(spec) else { return nil }
        let steps = cluster.state.steps(of: key)
        return steps.first { step in
            step.status?.isSettled != true
                && step.plan.needs.contains { steps[Int($0)].status == .failed || steps[Int($0)].status == .skipped }
        }?.ordinal
    }

    private func finishIfLast(_ ordinal: UInt32?, _ report: StepReport?) async throws(PayloadError) -> Finish? {
        try await Aggregation.finishIfLast(ordinal, report, of: key, in: cluster.state)
    }

    /// Ends the task as failed, where the run can do nothing more for it: an error that is seen instead of a task that hangs.
    @inline(never)
    func fail(_ message: String) async {
        logger.error(
            "task failed with an internal error", metadata: ["task_id": "\(key.id)", "reason": "\(message)"])
        _ = await commit(
            .taskFinished(
                .with {
                    $0.taskID = key.id
                    $0.epoch = epoch.rawValue
                    $0.finish = .with {
                        $0.outcomeCode = .failed
                        $0.summary = message.cut(toBytes: StepRunner.failureBytes)
                        $0.failure = .with {
                            $0.reasonCode = .internal
                            $0.message = message.cut(toBytes: StepRunner.failureBytes)
                        }
                    }
                }))
    }

    /// Who has composed the result, and what all that were asked for it have cost.
    private func usage(of ordinal: UInt32, _ report: StepReport) -> StepUsage? {
        guard var usage = expenses.spent(by: ordinal) else { return report.usage }
        if let composer = report.usage { (usage.provider, usage.model) = (composer.provider, composer.model) }
        return usage
    }
}
