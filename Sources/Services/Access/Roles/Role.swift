/// What people are to the cluster. A user has several, and may do what any of them may.
public enum Role: String, CaseIterable, Sendable {
    /// Reads tasks, agents and figures.
    case viewer
    /// Also makes tasks, and runs and cancels its own.
    case user
    /// Also runs and cancels everybody's.
    case analyst
    /// Also makes agents, and decides about steps that wait for a person.
    case manager
    case admin
    /// Looks after the cluster, and sees nothing of what it is used for.
    case clusterAdmin = "cluster_admin"

    public var permissions: Set<Permission> {
        switch self {
        case .viewer: [.readTasks, .readAgents, .readAnalytics, .readProviders, .useAccount, .readContract]
        case .user:
            Role.viewer.permissions.union([
                .createTasks, .executeTasks, .cancelTasks, .deleteTasks, .useProviders, .useSecrets, .writeSecrets,
            ])
        case .analyst: Role.user.permissions
        case .manager:
            Role.analyst.permissions.union([
                .changeAgents, .workQueues, .approveSteps, .readIntegrations, .useIntegrations, .changeIntegrations,
            ])
        case .admin: Set(Permission.allCases)
        case .clusterAdmin: [.readCluster, .changeCluster, .monitorSystem, .useAccount, .readContract]
        }
    }

    /// Whether the role reaches tasks that somebody else has made, for more than reading.
    public var reachesAllTasks: Bool {
        switch self {
        case .analyst, .manager, .admin: true
        case .viewer, .user, .clusterAdmin: false
        }
    }
}
