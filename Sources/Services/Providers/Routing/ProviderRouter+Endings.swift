import Egress
import Logging
import Synchronization

/// What the end of a call means: for the request, for the provider, and for whoever pays.
extension ProviderRouter {
    /// A call has ended for which its request waits.
    func settle<Value>(
        _ answered: Answered<Value>, for call: RoutedCall, _ log: inout AttemptLog, _ blame: inout Blame
    ) -> Result<Won<Value>, ProviderFailure> {
        let provider = answered.asked.provider
        let answer = answered.answer
        switch answer.result {
        case .success(let value):
            let usage = call.kind == .stream ? nil : answer.usage
            let record = self.record(of: answered.asked, for: call, .succeeded, usage, requestID: answer.requestID)
            log.end(provider, .completed, record)
            let success = CallSuccess(value: value, record: record, changes: answer.changes)
            return .success(Won(asked: answered.asked, success: success))
        case .failure(let failure):
            let closed = close(answered, failure, for: call, on: call.options.bill)
            release(answered.asked.grant.reservation)
            if closed.isFault { blame.add(answered.asked.pass, failure) }
            log.end(provider, .failed(failure), closed.record)
            logger.info(
                "provider failed",
                metadata: ["provider": "\(provider.id)", "outcome": "\(failure.kind)", "error": "\(failure.detail)"])
            return .failure(failure)
        }
    }

    /// Ends a request whose calls are still running, and puts their estimates on its bill.
    /// - Parameter finishesCalls: whether they continue even if none has won.
    func leave<Value>(
        _ asked: [AskedProvider], running calls: RunningCalls<Answered<Value>>, of call: RoutedCall,
        after won: Won<Value>?, finishesCalls: Bool, _ log: inout AttemptLog
    ) {
        var decided = call
        decided.winnerUsage = won?.record.usage
        calls.leave(cancelling: won == nil && !finishesCalls) { [decided] in self.closeUnheard($0, for: decided) }
        let areAbandoned = finishesCalls && won == nil
        if areAbandoned { call.options.taskBudget?.coverAbandonedCall() }
        let hasTimedOut = areAbandoned && !Task.isCancelled
        for slower in asked {
            let estimate = estimate(ofRunning: slower, for: decided)
            log.end(slower.provider, hasTimedOut ? .failed(ProviderFailure(.timeout(.total))) : .overtaken, estimate)
            call.options.bill?.add(estimate)
        }
    }

    /// A call has ended whose request was answered without it, or whose client has left.
    /// The request's bill has an estimate of it already.
    func closeUnheard<Value>(_ answered: Answered<Value>, for call: RoutedCall) {
        let (asked, answer) = (answered.asked, answered.answer)
        let record: UsageRecord
        switch answer.result {
        case .success:
            if call.kind == .stream { state.withLock { $0.board.received(asked.pass, at: .now) } }
            let usage = answer.usage?.withInput(estimatedAt: call.estimate.input) ?? presumedUsage(of: call)
            record = self.record(of: asked, for: call, .succeeded, usage, requestID: answer.requestID)
            finish(asked.pass, .succeeded, record, on: nil)
        case .failure(let failure):
            let closed = close(answered, failure, for: call, on: nil)
            record = closed.record
            if closed.isFault { count([asked.pass]) }
            if case .retryable(.timeout, _) = failure { state.withLock { $0.hedges.refund() } }
        }
        release(asked.grant.reservation)
        let excess = record.cost - estimate(ofRunning: asked, for: call).cost
        if excess > .zero { call.options.onLateCost?(excess) }
    }

    /// What the request's bill gets for a call that outlasts the request.
    func estimate(ofRunning asked: AskedProvider, for call: RoutedCall) -> UsageRecord {
        call.record(of: asked, .givenUp, presumedUsage(of: call))
    }

    /// Gives back the pass of a call that brought no answer.
    /// - Returns: whether the provider may be to blame. Who gives it little time must not close it to those who have more.
    private func close<Value>(
        _ answered: Answered<Value>, _ failure: ProviderFailure, for call: RoutedCall, on bill: Bill?
    ) -> (record: UsageRecord, isFault: Bool) {
        let asked = answered.asked
        var isTimeUp = false
        if case .retryable(.timeout, _) = failure { isTimeUp = call.end - .now < Self.timerSlack }
        let isFault =
            failure.isFaultOfProvider
            && (!isTimeUp || state.withLock { $0.board.hangs(asked.pass, at: .now) })
        let isGivenUp = failure == .cancelled || (isTimeUp && !isFault)
        let ending = isGivenUp ? ProviderGate.Ending.givenUp : .failed(failure)
        let usage = billedUsage(of: answered.answer, failure, call)
        let record = self.record(of: asked, for: call, ending, usage, requestID: answered.answer.requestID)
        finish(asked.pass, ending, record, on: bill)
        return (record, isFault)
    }

    /// By which a deadline may be early or late.
    private static let timerSlack: Duration = .milliseconds(50)

    /// Gives a pass back, and tells the other nodes what they should know.
    func finish(_ pass: ProviderGate.Pass, _ ending: ProviderGate.Ending, _ record: UsageRecord, on bill: Bill?) {
        book(record, on: bill)
        tell(state.withLock { $0.board.ended(pass, ending, usage: record.usage, cost: record.cost, at: .now) })
    }

    func tell(_ notices: [ProviderNotice]) {
        for notice in notices {
            if case .keyLimited(_, _, let wait) = notice, wait < limits.shortestSharedWait { continue }
            hooks.notice(notice)
        }
    }
}
