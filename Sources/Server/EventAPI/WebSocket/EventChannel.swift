import Access
import ClusterState

/// What a client can subscribe to.
enum EventChannel: Hashable, Sendable {
    /// Everything about one task.
    case task(String)
    /// What one task's agents emit. It has no events.
    case stream(String)
    /// The life of every task.
    case tasks
    /// The steps of every task.
    case agents
    case providers
    case cluster

    init?(_ name: String) {
        switch name {
        case "tasks": self = .tasks
        case "agents": self = .agents
        case "providers": self = .providers
        case "cluster": self = .cluster
        case _ where name.hasPrefix("stream:"):
            let id = String(name.trimmingPrefix("stream:"))
            guard TaskKey(tenant: "t", id: id) != nil else { return nil }
            self = .stream(id)
        default:
            guard name.hasPrefix("task:"), TaskKey(tenant: "t", id: String(name.dropFirst(5))) != nil else {
                return nil
            }
            self = .task(String(name.dropFirst(5)))
        }
    }

    var name: String {
        switch self {
        case .task(let id): "task:\(id)"
        case .stream(let id): "stream:\(id)"
        case .tasks: "tasks"
        case .agents: "agents"
        case .providers: "providers"
        case .cluster: "cluster"
        }
    }

    /// What subscribers must be allowed.
    var permission: Permission {
        switch self {
        case .task, .stream, .tasks, .agents: .readTasks
        case .providers: .readProviders
        case .cluster: .readCluster
        }
    }

    /// Where an event is shown. Those of a tenant are for its members only.
    static func channels(of event: EventRecord) -> [EventChannel] {
        switch event.kind {
        case .taskCreated, .taskExecutionStarted, .taskCompleted, .taskFailed, .taskCancelled, .approvalRequired,
            .approvalGiven, .approvalClosed:
            [.tasks, .task(event.taskID)]
        case .agentStarted, .agentCompleted, .agentFailed: [.agents, .task(event.taskID)]
        case .memberChanged: [.cluster]
        case .breakerChanged: [.providers]
        }
    }

    func shows(_ event: Event, tenant: String) -> Bool {
        guard event.record.tenant.isEmpty || event.record.tenant == tenant else { return false }
        return switch self {
        case .task(let id): event.record.taskID == id
        case .stream: false
        case .tasks, .agents, .providers, .cluster: Self.channels(of: event.record).contains(self)
        }
    }
}
