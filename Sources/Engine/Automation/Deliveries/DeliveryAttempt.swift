import ClusterState
import Egress
import Integrations
import JSON
import Logging
import RaftServer
import SwiftProtobuf
import Telemetry
import TextEncoding
import Threads

/// One attempt at the current stage of a delivery.
///
/// A write is announced in the log with a deadline before it is sent. An attempt that finds an announcement without an
/// outcome waits for that deadline, and then follows the action's `Recovery`.
struct DeliveryAttempt {
    private enum End {
        case delivered(JSONValue)
        case stageCompleted(JSONValue)
        case failed(String)
        case uncertain(String)
        case retry(Setback, notBefore: Wall = 0)
        /// The marker may still appear.
        case lookAgain(String)
        /// The delivery has changed, or automation was paused.
        case superseded
    }

    /// How long a look-up that lags is repeated.
    private static let lagWindow = Duration.seconds(600)
    private static let exchangesKept: Int = 8
    private static let resultBytes: Int = 256 << 10

    private let automation: Automation
    private var delivery: Delivery
    private var revision: UInt64
    private var exchanges: [Exchange] = []

    init?(_ automation: Automation, _ document: StoredDocument) {
        guard let delivery = document.decoded(Delivery.self) else { return nil }
        (self.automation, self.delivery, revision) = (automation, delivery, document.record.revision)
        // After a restore from backup, a pending delivery may have been sent in the part of the log that was lost.
        let isRestored = Revision(rawValue: revision).generation < automation.log.state.generation
        if delivery.status == .sending || isRestored { self.delivery.doubtWall = delivery.doubtWall ?? automation.now }
        // Times from a clock that was ahead would extend the retries, and hide the write from a look-up.
        let latest = automation.log.state.clock(atWall: automation.now).latest
        self.delivery.createdWall = min(delivery.createdWall, latest)
        self.delivery.startedWall = min(delivery.startedWall, latest)
        self.delivery.doubtWall = self.delivery.doubtWall.map { min($0, latest) }
    }

    mutating func run() async throws(AutomationError) -> Dispatcher.Progress {
        guard !delivery.isWithdrawn(in: automation.log.state) else {
            try await commit(.failed("the task was cancelled"))
            return .now
        }
        if let reason = delivery.revocation(in: automation.log.state) {
            // Uncertain deliveries are kept until a user decides.
            try await commit(.uncertain("not sent, because \(reason); redeliver or discard it"))
            return .now
        }
        delivery.attempts += 1
        let end: End
        do throws(AutomationError) {
            var (session, perform, recovery) = try await automation.plan(delivery)
            end =
                switch await attempt(perform, recovery, &session) {
                case .delivered(let result): .delivered(session.masked(result))
                case .failed(let reason): .failed(session.masked(reason))
                case .uncertain(let reason): .uncertain(session.masked(reason))
                case .retry(let setback, let notBefore): .retry(setback, notBefore: max(notBefore, session.retryWall))
                case let other: other
                }
            exchanges = session.exchanges
        } catch {
            let isInDoubt = delivery.doubtWall != nil
            end =
                error.isTemporary
                ? .retry(.notSent("\(error)")) : isInDoubt ? .uncertain("\(error)") : .failed("\(error)")
        }
        try await commit(end)
        return .now
    }

    private mutating func attempt(_ first: Step, _ recovery: Recovery, _ session: inout PlatformSession) async -> End {
        if let since = delivery.doubtWall {
            if let end = await recover(recovery, since: since, &session) { return end }
            delivery.doubtWall = nil
        }
        var step = first
        while true {
            switch await session.read(step) {
            case .success(.done(let result)): return .delivered(result)
            case .success(.next(let progress)): return .stageCompleted(progress)
            case .success(.refused(let reason)), .success(.inconclusive(let reason, _)), .failure(.refused(let reason)):
                return .failed(reason)
            case .success(.absent), .success(.read): return .failed("unexpected response")
            case .failure(let setback): return .retry(setback)
            case .success(.write(let request, let then)):
                var settled: Wall = 0
                do throws(Setback) {
                    try await session.authorize()
                    let deadline = ContinuousClock.now + session.timeout
                    settled = automation.now.adding(session.timeout + PlatformSession.margin(after: session.timeout))
                    guard try await announce(until: settled) else { return .superseded }
                    let response = try await session.send(request, before: deadline)
                    // Until the stage has ended, another attempt must look before it writes.
                    if response.status < 300 { delivery.doubtWall = automation.now }
                    step = then(response)
                    // The response does not show what the write did.
                    if case .inconclusive(let reason, _) = step { throw .unknown(reason) }
                } catch .refused(let reason) {
                    return .failed(reason)
                } catch .unknown(let reason) {
                    if case .idempotent = recovery { return .retry(.unknown(reason)) }
                    delivery.doubtWall = automation.now
                    if case .unsafe = recovery { return .uncertain(reason) }
                    return .retry(.unknown(reason), notBefore: settled)
                } catch {
                    return .retry(error)
                }
            }
        }
    }

    /// Nil if the write may be sent again.
    private func recover(_ recovery: Recovery, since: Wall, _ session: inout PlatformSession) async -> End? {
        switch recovery {
        case .idempotent: return nil
        case .unsafe: return .uncertain("the outcome of a request is unknown, and this action cannot be verified")
        case .verifiable(let lookUp):
            switch await session.read(lookUp) {
            case .success(.absent): return nil
            case .success(.done(let result)): return .delivered(result)
            case .success(.next(let progress)): return .stageCompleted(progress)
            case .success(.inconclusive(let reason, lags: true)) where automation.now.since(since) < Self.lagWindow:
                return .lookAgain(reason)
            case .success(.inconclusive(let reason, _)), .success(.refused(let reason)), .failure(.refused(let reason)):
                return .uncertain("the outcome of a request is unknown, and the look-up proves nothing: \(reason)")
            case .success(.read), .success(.write): return .uncertain("unexpected response to the look-up")
            case .failure(let setback): return .retry(setback)
            }
        }
    }

    private mutating func announce(until settled: Wall) async throws(Setback) -> Bool {
        let (log, claim) = (automation.log, UInt64.random(in: 1 ... .max))
        (delivery.status, delivery.updatedWall, delivery.claim) = (.sending, automation.now, claim)
        var transaction = Transaction()
        delivery.store(in: &transaction, due: settled, if: .unchanged(revision))
        transaction.requireRunning()
        guard try await Setback.catching({ () throws(AutomationError) in try await log.commit(transaction) }) else {
            return false
        }
        return adoptClaim()
    }

    /// Takes the stored revision if the stored delivery is still this attempt's announcement.
    private mutating func adoptClaim() -> Bool {
        guard let stored = automation.log.state.document(.delivery, delivery.id),
            let known = stored.decoded(Delivery.self), known.status == .sending, known.claim == delivery.claim
        else { return false }
        revision = stored.record.revision
        return true
    }

    /// Keeps trying through an election, because a lost outcome may leave the delivery uncertain.
    private mutating func commit(_ end: End) async throws(AutomationError) {
        let hasAnnounced = delivery.status == .sending && delivery.doubtWall == nil || !exchanges.isEmpty
        guard let (transaction, due) = settle(end) else { return }
        let limit = ContinuousClock.now + .seconds(hasAnnounced ? 60 : 0)
        while true {
            var transaction = transaction
            // An announcement whose commit timed out may have been applied since.
            if hasAnnounced { _ = adoptClaim() }
            delivery.store(in: &transaction, due: due, if: .unchanged(revision))
            do throws(AutomationError) {
                if try await automation.log.commit(transaction), !delivery.isOpen { report() }
                return
            } catch {
                if case AutomationError.write(RequestError.stopped(_)) = error { throw error }
                guard error.isTemporary, ContinuousClock.now < limit else { throw error }
                try? await Task.sleep(for: .milliseconds(200))
            }
        }
    }

    /// Updates the delivery. Returns what else changes with it, and when it is due again.
    private mutating func settle(_ end: End) -> (Transaction, due: Wall)? {
        let (now, lane) = (automation.now, Lane(delivery.queue, in: automation.log.state))
        var (transaction, due) = (Transaction(), now)
        (delivery.status, delivery.updatedWall) = (.pending, now)
        delivery.exchanges = (delivery.exchanges + exchanges).suffix(Self.exchangesKept)
        switch end {
        case .superseded: return nil
        case .delivered(let result):
            (delivery.status, delivery.doubtWall, delivery.error) = (.delivered, nil, nil)
            delivery.result = result.written().count <= Self.resultBytes ? result : ["truncated": true]
            lane.closeBreaker(in: &transaction)
        case .stageCompleted(let progress):
            (delivery.progress, delivery.doubtWall, delivery.error, delivery.setbacks) = (progress, nil, nil, 0)
            due = min(now, delivery.createdWall)
            lane.closeBreaker(in: &transaction)
        case .failed(let reason):
            (delivery.status, delivery.error) = (.failed, reason)
            if !exchanges.isEmpty { lane.closeBreaker(in: &transaction) }
        case .uncertain(let reason):
            (delivery.status, delivery.error) = (.uncertain, reason)
            if !exchanges.isEmpty, exchanges.last?.status ?? 500 >= 500 { lane.countFailure(at: now, in: &transaction) }
        case .lookAgain(let reason):
            (delivery.error, due) = (reason, now.adding(min(backoff(), .seconds(60))))
            lane.closeBreaker(in: &transaction)
        case .retry(let setback, let notBefore):
            delivery.error = setback.reason
            if case .limited(let seconds) = setback {
                let delay = seconds.map { Duration.seconds(min(max($0, 1), 86_400)) } ?? backoff()
                lane.limit(for: delay, from: now, in: &transaction)
                due = min(now, delivery.createdWall)
            } else {
                // A destination that keeps rejecting one delivery may accept the others.
                let isRejectedAgain = delivery.setbacks > 0 && exchanges.last?.status != nil
                if lane.isBroken || !isRejectedAgain { lane.countFailure(at: now, in: &transaction) }
                due = max(notBefore, now.adding(backoff()))
            }
            let window = UInt64(Delivery.retryWindow / .microseconds(1))
            if delivery.startedWall < automation.log.state.clock(atWall: now).cutoff(age: window) {
                delivery.status = delivery.doubtWall == nil ? .failed : .uncertain
                delivery.error = "gave up after 72 hours: \(setback.reason)"
            }
        }
        delivery.error = delivery.error?.cut(toBytes: 1_000)
        if delivery.freesKey { transaction.remove(.receipt, delivery.marker) }
        return (transaction, due)
    }

    /// One second at first, doubling up to an hour; half of it is random.
    private mutating func backoff() -> Duration {
        delivery.setbacks += 1
        return .seconds(min(3_600, 1 << min(delivery.setbacks - 1, 12))) * Double.random(in: 0.5...1)
    }

    private func report() {
        automation.metrics.deliveries.with(delivery.platform, delivery.status.rawValue).increment()
        automation.logger.log(
            level: delivery.status == .delivered ? .info : .warning, "delivery ended",
            metadata: [
                "delivery_id": "\(delivery.id)", "platform": "\(delivery.platform)", "action": "\(delivery.action)",
                "status": "\(delivery.status.rawValue)", "reason": "\(delivery.error ?? "")",
            ])
    }
}

extension Automation {
    /// The session, first step and recovery of a delivery's current stage.
    fileprivate func plan(_ delivery: Delivery) async throws(AutomationError) -> (PlatformSession, Step, Recovery) {
        if let callback = delivery.callback {
            let (endpoint, request) = try await request(for: callback, delivery)
            return (
                PlatformSession(self, callingBack: endpoint),
                .write(request) { .done(["status": JSONValue($0.status)]) }, .idempotent
            )
        }
        let state = log.state
        guard let integration = Integration.registry.find(delivery.integrationID ?? "", in: state)?.value else {
            throw .conflict("the integration was deleted")
        }
        let (action, credentials) = (
            try integration.action(delivery.action), try await credentials(of: integration, in: state)
        )
        let input = ActionInput(
            config: integration.config, parameters: action.parameters.completing(delivery.parameters),
            marker: delivery.marker, since: delivery.createdWall.seconds - Self.clockToleranceSeconds, now: now.seconds,
            progress: delivery.progress, account: credentials.account(of: integration))
        guard let (step, recovery) = await Self.converters.run({ (action.perform(input), action.recovery(input)) })
        else {
            throw .unavailable("too many deliveries wait for conversion")
        }
        return (PlatformSession(self, integration, credentials), step, recovery)
    }

    /// Converting a long report takes a while.
    private static let converters = BlockingThreads(name: "amas-connectors", threads: 2, waiting: 4_096)

    /// How far a platform's clock may be behind ours.
    private static let clockToleranceSeconds: Int64 = 300
}
