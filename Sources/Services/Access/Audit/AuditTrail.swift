public import ClusterState
public import Logging
import RaftServer
import SwiftProtobuf
import Synchronization

/// Acts that no command carries, on their way into the audit chain: refusals, failed logins, exports.
///
/// What repeats within a second becomes one record with a count, so that a flood of refusals is no flood of entries.
/// While the log takes nothing the acts wait in memory, up to a bound behind which they are only counted. One may get
/// in twice, if the log's answer was lost.
public final class AuditTrail: Sendable {
    private struct State {
        var acts: GatheredActs
        var loop: Task<Void, Never>?
        var pause: Task<Void, Never>?
        var isStopping = false
    }

    private let log: any AccessLog
    private let limits: AuditLimits
    private let logger: Logger
    private let state: Mutex<State>

    public init(log: any AccessLog, limits: AuditLimits = AuditLimits(), logger: Logger) {
        self.log = log
        self.limits = limits
        self.logger = logger
        state = Mutex(State(acts: GatheredActs(limits: limits)))
    }

    /// Returns at once, on any thread. Fields that are too long are cut.
    /// - Parameter act: with its result, or it counts as done; its count may stand for several.
    public func note(_ act: Act, tenant: String) {
        let now = ContinuousClock.now
        var noted = act.redacted
        if noted.resultCode == .unspecified { noted.resultCode = .done }
        state.withLock { [noted] in $0.acts.add(noted, tenant: tenant, at: now) }
    }

    public func start() {
        let loop = Task { await run() }
        state.withLock { $0.loop = loop }
    }

    /// Ends once the log has what was noted before, or does not take it.
    public func stop() async {
        let loop = state.withLock { state in
            state.isStopping = true
            state.pause?.cancel()
            return state.loop
        }
        await loop?.value
    }

    private func run() async {
        var isLast = false
        repeat {
            isLast = await pause()
            await send(isLast: isLast)
        } while !isLast
        let left = state.withLock { $0.acts.count }
        guard left > 0 else { return }
        logger.error("audit events dropped: Raft proposal failed", metadata: ["records": "\(left)"])
    }

    /// Returns whether this was the last pause, which `stop` cuts short.
    private func pause() async -> Bool {
        let pause = Task { [limits] in _ = try? await Task.sleep(for: limits.gatheringPause) }
        let isStopping = state.withLock { state in
            state.pause = pause
            return state.isStopping
        }
        if isStopping { pause.cancel() }
        await pause.value
        return state.withLock { $0.isStopping }
    }

    /// Proposes what is due, until the log does not take it: then it waits for the next pause.
    private func send(isLast: Bool) async {
        // An older node could not read such a command.
        guard log.state.machineVersion >= ClusterState.accessSince else { return }
        while let batch = state.withLock({ $0.acts.next(at: .now, isLast: isLast) }) {
            guard await isTaken(batch) else { return }
            state.withLock { $0.acts.removeFirst(batch.acts.count) }
        }
    }

    private func isTaken(_ batch: GatheredActs.Batch) async -> Bool {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await log.propose(
                .audited(.with { $0.acts = batch.acts }), tenant: batch.tenant, act: nil)
        } catch {
            logger.debug("audit events are waiting for the Raft log", metadata: ["reason": "\(error)"])
            return false
        }
        switch outcome {
        case .done, .task, .replayed, .batch: return true
        case .rejected(.overloaded), .rejected(.noCluster): return false
        case .rejected(let reason):
            // It would be the same the next time, and hold up all others.
            logger.error(
                "audit events dropped: rejected by the state machine",
                metadata: ["records": "\(batch.acts.count)", "reason": "\(reason)"])
            return true
        }
    }
}
