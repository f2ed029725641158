package import ClusterState
import JSON
import Synchronization

/// The last progress tick of each running task, from whatever node runs it. Bounded: the oldest goes first.
package final class ProgressBoard: Sendable {
    /// What an executor says while it works. Lost without harm.
    package struct Tick: Sendable {
        /// 0 to 100.
        package var percent: Int
        package var step: String?
        /// Nil from nodes of an older release.
        var attempt: UInt32?
    }

    private struct State {
        var ticks: [TaskKey: Tick] = [:]
        /// In the order of their first tick.
        var order: [TaskKey] = []
    }

    private let state = Mutex(State())
    private let limit: Int

    init(limit: Int) {
        self.limit = limit
    }

    /// What was last said of this attempt: the last word on the one before says nothing of it.
    package func latest(_ key: TaskKey, attempt: UInt32) -> Tick? {
        state.withLock { $0.ticks[key] }.flatMap { $0.attempt ?? attempt == attempt ? $0 : nil }
    }

    package func put(_ tick: Tick, _ key: TaskKey) {
        state.withLock { state in
            if state.ticks.updateValue(tick, forKey: key) == nil { state.order.append(key) }
            guard state.order.count > limit else { return }
            // A tenth at once, so that a full board does not move its order with every tick.
            let gone = state.order.prefix(max(1, limit / 10))
            for key in gone { state.ticks[key] = nil }
            state.order.removeFirst(gone.count)
        }
    }
}

/// A tick as it travels: `{"task_id","tenant","percent","step","attempt",…}`; the rest is for clients and passed on as
/// it is.
package struct ProgressMessage: Sendable {
    package var key: TaskKey
    package var tick: ProgressBoard.Tick
    package var json: [UInt8]

    package init?(_ bytes: [UInt8]) {
        guard let node = try? JSONReader.read(bytes), let id = node["task_id"]?.stringValue,
            let key = TaskKey(tenant: node["tenant"]?.stringValue ?? "default", id: id)
        else { return nil }
        let percent = (node["percent"] ?? node["progress"])?.integerValue ?? 0
        let attempt = node["attempt"]?.integerValue.flatMap { UInt32(exactly: $0) }
        self.key = key
        tick = ProgressBoard.Tick(
            percent: Int(min(max(percent, 0), 100)), step: node["step"]?.stringValue, attempt: attempt)
        json = bytes
    }
}
