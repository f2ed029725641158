import ClusterState
import FoundationEssentials
import Synchronization

/// Tells every node how far the tasks that run here have come: at most once, never decided upon.
public final class ProgressReporter: Sendable {
    struct Tick: Codable, Sendable {
        var taskID: String
        var tenant: String
        /// 0 to 100 over the whole task.
        var percent: Int
        var agent: String
        /// What the agent is at.
        var step: String
        var attempt: UInt32
        var node: String

        enum CodingKeys: String, CodingKey {
            case tenant, percent, agent, step, attempt, node
            case taskID = "task_id"
        }
    }

    /// A task is told about at most so often, and not at all where it ends sooner.
    static let interval = Duration.milliseconds(250)

    private struct State {
        /// The newest of each task that nobody has been told.
        var news: [TaskKey: Tick] = [:]
        var isWaiting = false
    }

    private let state = Mutex(State())
    private let cluster: Cluster

    public init(cluster: Cluster) {
        self.cluster = cluster
    }

    func tell(_ key: TaskKey, attempt: UInt32, percent: Int, agent: String, step: String) {
        let tick = Tick(
            taskID: key.id, tenant: key.tenant, percent: percent, agent: agent, step: step, attempt: attempt,
            node: cluster.configuration.name)
        let beginsToWait = state.withLock { state in
            state.news[key] = tick
            defer { state.isWaiting = true }
            return !state.isWaiting
        }
        guard beginsToWait else { return }
        Task {
            try? await Task.sleep(for: Self.interval)
            tellAll()
        }
    }

    private func tellAll() {
        let news = state.withLock { state in
            defer { state = State() }
            return state.news.values
        }
        for tick in news {
            guard let bytes = try? JSONEncoder().encode(tick) else { continue }
            cluster.broadcast(.taskProgress, [UInt8](bytes))
        }
    }

    /// The task no longer runs here.
    func forget(_ key: TaskKey) {
        state.withLock { _ = $0.news.removeValue(forKey: key) }
    }
}
