import ClusterState
import Dispatch
import Synchronization

/// Wakes the task of one duty on a state change, an interrupt or a due time.
///
/// Unchecked, because `timer` and `observer` are used only by that task.
final class DutyAlarm: @unchecked Sendable {
    typealias ChangeTest = @Sendable (ClusterState) -> Bool

    private struct Flags {
        var changeTest: ChangeTest?
        var hasChanged = false
        var isInterrupted = false
        /// Whether a change can shorten the current wait.
        var awaitsChange = false
    }

    private let cluster: any DutyHost
    private let flags = Mutex(Flags())
    private let signals = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    /// Unlike a cancelled `Task.sleep`, a timer that is set again does not fire at its former deadline.
    private let timer = DispatchSource.makeTimerSource()
    private var observer: ObserverToken?

    init(on cluster: any DutyHost) {
        self.cluster = cluster
        timer.setEventHandler { [signal = signals.continuation] in signal.yield() }
        timer.schedule(deadline: .distantFuture)
        timer.activate()
    }

    deinit { timer.cancel() }

    /// Forgets earlier changes and interrupts.
    func reset() { flags.withLock { $0 = Flags() } }

    /// Tests each later batch against the current state, until one differs. `stopWatching` releases the alarm.
    func watch(_ makeTest: @Sendable (ClusterState) -> ChangeTest) {
        if observer == nil { observer = cluster.observe { self.observe($0) } }
        // The state is read under the lock, so each batch is either included in it or tested.
        flags.withLock { $0.changeTest = makeTest(cluster.state) }
    }

    func stopWatching() {
        if let observer { cluster.remove(observer) }
        observer = nil
    }

    /// Ends the current or the next wait. Any thread may call it.
    func interrupt() {
        flags.withLock { $0.isInterrupted = true }
        signals.continuation.yield()
    }

    /// Returns when the next pass is due, or the task is cancelled.
    func wait(for next: LeaderDuty.Next, minimumInterval: Duration) async {
        let start = ContinuousClock.now
        let delays: (changed: Duration, unchanged: Duration?) =
            switch next {
            case .idle: (minimumInterval, nil)
            case .after(let delay): (min(minimumInterval, delay), delay)
            case .sleep(let delay): (delay, delay)
            }
        var iterator = signals.stream.makeAsyncIterator()
        repeat {
            let delay = flags.withLock { flags -> Duration? in
                flags.awaitsChange = delays.changed != delays.unchanged
                if flags.isInterrupted { return .zero }
                return flags.hasChanged ? delays.changed : delays.unchanged
            }
            let remaining = delay.map { $0 - start.duration(to: .now) }
            if let remaining, remaining <= .zero { return }
            timer.schedule(deadline: remaining.map { DispatchTime.now() + $0 / Duration.seconds(1) } ?? .distantFuture)
        } while await iterator.next() != nil
    }

    private func observe(_ batch: AppliedBatch) {
        let wakes = flags.withLock { flags in
            guard !flags.hasChanged, let test = flags.changeTest else { return false }
            flags.hasChanged = batch.isRestored || test(batch.state)
            return flags.hasChanged && flags.awaitsChange
        }
        if wakes { signals.continuation.yield() }
    }
}
