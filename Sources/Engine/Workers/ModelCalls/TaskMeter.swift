package import Access
import ClusterState
import FoundationEssentials
package import Orchestration
package import Providers
import RaftServer
import SwiftProtobuf
import TextEncoding

/// Accompanies a model call that a worker makes with its lease: keeps it within the task's budget, closes it when the lease
/// ends, and adds it to the task's cost and journal.
package struct TaskMeter: Sendable {
    private static let leaseWatchMilliseconds: UInt64 = 60_000
    private static let droppedNamesBytes = 1_000
    /// No change of a task shows that the run of a backtest has ended.
    private static let runPoll = Duration.milliseconds(200)

    private let cluster: any ClusterService
    private let key: TaskKey
    private let holder: StepHolder
    private let journal: StepJournal?
    private let bill: Bill
    package var prompt: ModelPrompt?
    /// Nil unless the response must be stored.
    package let replayable: ReplayableCall?
    private var start = ContinuousClock.now
    private let reserver: BudgetReserver
    private let reservation: RequestReservation
    /// Whether the task's budget, not the request's own, bounds the call.
    private var limitsCall: Bool = false

    /// Nil for every other credential. A meter must be booked, which frees its reservation.
    /// - Parameter costs: what the call would cost at each provider that may get it.
    package init?(
        _ caller: Principal, on cluster: any ClusterService, journal: JournalRecorder, prompt: ModelPrompt?,
        replayable: ReplayableCall?, _ options: inout RoutingOptions, costs: (RoutingOptions) -> [CostEstimate]
    ) async throws(WorkerError) {
        guard case .lease(let id, let step) = caller.credential, let key = TaskKey(tenant: caller.tenant, id: id)
        else { return nil }
        let run = replayable?.backtestRun
        guard let task = run?.task ?? cluster.state.task(key), let job = run?.record ?? task.record.job(ofStep: step),
            job.hasLease
        else { throw .modelCallClosed }
        bill = replayable?.bill ?? Bill()
        self.cluster = cluster
        self.key = key
        self.prompt = prompt
        self.replayable = replayable
        self.journal = run == nil ? journal.journal(ofStep: step, attempt: job.claims, of: key) : nil
        holder = .with { holder in
            holder.taskID = id
            holder.step = step
            holder.leaseSha256 = job.lease.sha256
        }
        reserver = BudgetReserver(cluster: cluster, key: key, holder: holder, backtest: run?.backtestPlace)
        reservation = RequestReservation(reserver)
        options.bill = bill
        reservation.attach(to: &options)
        guard var left = reserver.remaining()?.budget.left else {
            if run != nil { throw .modelCallClosed }
            return
        }
        if cluster.state.supportsReservations {
            let allowed = costs(options).filter { $0.expected <= options.maximumCost ?? $0.expected }
            left = try await reserve(oneOf: allowed, for: options.budget)
            reservation.attach(to: &options)
        }
        guard left > 0 else { throw .budgetExhausted }
        let most = MicroUSD(Int64(clamping: left))
        // A response that is cut would be stored, although the budget is about to be raised.
        if !task.spec.asksForBudget { options.hardCostLimit = most }
        guard options.maximumCost.map({ most < $0 }) ?? true else { return }
        if options.taskBudget == nil { options.maximumCost = most }
        limitsCall = true
    }

    package var recordsResponse: Bool { journal?.recordsPrompts == true }

    /// A model that lacks its search tool responds as if it had searched, so the journal must show it.
    package func warn(ofDropped parameters: [String]) {
        if parameters.contains(ChatRequest.olderFiles) {
            journal?.warn("a model call was sent without its older files, because it would have been too large")
        }
        let tools = Set(parameters.filter { $0 == "tools" || $0.hasPrefix("tools.") || $0 == "mcp_servers" })
        guard !tools.isEmpty else { return }
        let names = tools.sorted().joined(separator: ", ").cut(toBytes: Self.droppedNamesBytes)
        journal?.warn("a model call was sent without \(names); see X-Amas-Dropped-Parameters in the manual")
    }

    package var hasLeaseEnded: Bool {
        guard let lease = replayable?.backtestRun?.record.leaseID else { return !isLeased(cluster.state.task(key)) }
        return cluster.state.readableJob(leased: lease) == nil
    }

    private func isLeased(_ task: TaskView?) -> Bool {
        task?.record.job(ofStep: holder.step)?.lease.sha256 == holder.leaseSha256
    }

    // MARK: The budget

    /// - Returns: the most that the call may cost.
    private mutating func reserve(oneOf costs: [CostEstimate], for timeout: Duration) async throws(WorkerError)
        -> UInt64
    {
        do throws(BudgetReserver.Failure) {
            let limit = try await reservation.reserve(oneOf: costs, for: timeout)
            start = .now
            return limit
        } catch {
            throw Self.error(for: error)
        }
    }

    private static func error(for failure: BudgetReserver.Failure) -> WorkerError {
        switch failure {
        case .exhausted: .budgetExhausted
        case .busy: .budgetReserved
        case .ended: .modelCallClosed
        case .rejected(let rejection): .rejected(rejection)
        case .unavailable(let cause): .write(cause)
        }
    }

    private func waitForEndOfLease() async {
        while !Task.isCancelled, !hasLeaseEnded {
            if replayable?.backtestRun == nil {
                _ = await cluster.waitForTask(key, milliseconds: Self.leaseWatchMilliseconds) { !isLeased($0) }
            } else {
                try? await Task.sleep(for: Self.runPoll)
            }
        }
    }

    /// Does nothing if its own task is cancelled first.
    package func cancelAtEndOfLease(_ stream: RoutedStream) async {
        await waitForEndOfLease()
        if !Task.isCancelled { stream.cancel() }
    }

    /// Cancels `work` when the lease ends.
    fileprivate func whileLeased<Value: Sendable, Failure: Error>(
        _ work: @escaping @Sendable () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let result = await withTaskGroup(of: Result<Value, Failure>?.self) { group in
            group.addTask {
                do throws(Failure) {
                    return .success(try await work())
                } catch {
                    return .failure(error)
                }
            }
            group.addTask {
                await waitForEndOfLease()
                return nil
            }
            var result: Result<Value, Failure>?
            for await next in group {
                group.cancelAll()
                result = result ?? next
            }
            return result
        }
        guard let result else { preconditionFailure("the work has a result, also when it is cancelled") }
        return try result.get()
    }

    // MARK: Booking

    package func book<Value>(_ answer: RoutedAnswer<Value>, model: String, response: ChatCompletion?) async {
        var call = ModelCall(answer.attempts, bill: bill, since: start)
        call.provider = answer.provider.text
        call.model = model
        await book(call, response: response)
    }

    /// - Parameter interruption: why the stream did not reach its end.
    package func book(_ stream: RoutedStream, response: ChatCompletion?, interruption: String?) async {
        stream.close()
        var call = ModelCall(stream.attempts, bill: bill, since: start)
        call.provider = stream.provider.text
        call.model = stream.model
        call.status = interruption == nil ? .completed : .interrupted
        call.error = interruption
        await book(call, response: response)
    }

    /// Books what failed attempts have cost. Returns an error if the task's budget or the end of the lease was the cause.
    package func book(_ error: RoutingError) async -> WorkerError? {
        var call = ModelCall(error.attempts, bill: bill, since: start)
        call.status = Task.isCancelled || hasLeaseEnded ? .interrupted : .failed
        var cause: WorkerError?
        if limitsCall, case .overBudget = error {
            cause = .budgetExhausted
            call.error = WorkerError.budgetExhaustedMessage
        } else if hasLeaseEnded {
            cause = .modelCallClosed
            call.error = WorkerError.modelCallClosedMessage
        } else {
            cause = reservation.failure.map { Self.error(for: $0) }
            call.error = error.attempts.last.map { $0.errorText ?? $0.outcomeName } ?? "no provider was called"
        }
        await book(call, response: nil)
        return cause
    }

    /// The response waits for the commit, so that the worker's next call sees the cost.
    private func book(_ call: ModelCall, response: ChatCompletion?) async {
        var call = call
        if let response { call.setResponse(response) }
        call.isChanged = replayable?.superseded != nil
        journal?.record(call, prompt: prompt)
        var command = UsageReported()
        command.taskID = key.id
        command.step = holder.step
        command.isCurrent = true
        command.usage.provider = call.provider
        command.usage.model = call.model.cut(toBytes: Limits.version1.nameBytes)
        command.usage.inputTokens = UInt64(clamping: call.usage.input)
        command.usage.outputTokens = UInt64(clamping: call.usage.output)
        command.usage.costMicroUsd = UInt64(clamping: call.cost.amount)
        if let place = replayable?.backtestRun?.backtestPlace {
            command.backtest = place
            command.milliseconds = UInt64((ContinuousClock.now - start) / .milliseconds(1))
        }
        reservation.complete(&command)
        guard call.usage.input + call.usage.output > 0 || call.cost > .zero || command.reservation != 0 else { return }
        await cluster.bookCost(command, tenant: key.tenant)
        if command.hasBacktest, response?.finish == .length {
            await reserver.failIfSpent(by: command.usage.costMicroUsd)
        }
    }
}

extension TaskMeter? {
    /// Runs `work`, and with a meter cancels it when the lease ends.
    package func whileLeased<Value: Sendable, Failure: Error>(
        _ work: @escaping @Sendable () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        guard let meter = self else { return try await work() }
        return try await meter.whileLeased(work)
    }
}
