public import ClusterState

/// Who calls, and what they may do at this moment.
public struct Principal: Hashable, Sendable {
    /// How the caller has shown who it is.
    public enum Credential: Hashable, Sendable {
        /// The key in the nodes' configuration, with which a cluster begins.
        case operatorKey
        case login(id: String)
        case apiKey(id: String)
        /// A token of the identity provider itself.
        case identityProvider
        /// A worker's lease, with which it calls models for one step of one task.
        case lease(taskID: String, step: UInt32)
    }

    /// What `created_by` shows, and the unit of fairness and of idempotency keys within a tenant. At most 256 bytes.
    public var name: String
    public var tenant: String
    public var credential: Credential
    /// What a policy is told. What they allow is in `permissions`.
    public var roles: [Role]
    public var permissions: Set<Permission>
    /// Whether it may do with tasks of others what it may do with its own.
    public var reachesAllTasks: Bool
    /// Microseconds since 1970 at which the credential ends; nil if it does not.
    public var expiresAt: UInt64?
    /// The worker queues of an API key; `*` stands for all.
    public var queues: [String] = []
    public private(set) var teams: [String] = []
    /// Nil if the caller reaches the objects of all teams.
    public var scope: TeamScope?
    /// The team of a new object that names none; empty for none.
    public var defaultTeam = ""
    /// The only team for which an API key may call models and save objects.
    public var boundTeam: String?
    /// Set if the caller is the public, with a conversation token that this user and credential have created.
    public var conversationToken: UInt64?

    public init(
        name: String, tenant: String = "default", credential: Credential, roles: [Role] = [],
        permissions: Set<Permission>, reachesAllTasks: Bool, expiresAt: UInt64? = nil
    ) {
        self.name = name
        self.tenant = tenant
        self.credential = credential
        self.roles = roles
        self.permissions = permissions
        self.reachesAllTasks = reachesAllTasks
        self.expiresAt = expiresAt
    }

    /// - Parameter scopes: what a key is cut down to; empty for all that the roles allow.
    public init(
        name: String, tenant: String = "default", credential: Credential, roles: [Role], scopes: [Permission] = [],
        expiresAt: UInt64? = nil
    ) {
        let allowed = roles.reduce(into: Set<Permission>()) { $0.formUnion($1.permissions) }
        self.init(
            name: name, tenant: tenant, credential: credential, roles: roles,
            permissions: scopes.isEmpty ? allowed : allowed.intersection(scopes),
            reachesAllTasks: roles.contains(where: \.reachesAllTasks), expiresAt: expiresAt)
    }

    mutating func join(_ teams: [String], under settings: Settings) {
        self.teams = teams
        // With several teams, any choice could show the object to the wrong one.
        defaultTeam = teams.count == 1 ? teams[0] : ""
        scope = settings.separatesTeams && !roles.contains(.admin) ? TeamScope(user: name, teams: teams) : nil
    }

    public func reaches(_ object: Ownership) -> Bool { scope?.contains(object) ?? true }

    /// What the caller's new tasks, leases and secrets record, so that a revocation can find them.
    public func grant(in state: ClusterState) -> Grant {
        guard state.supportsTeams, case .apiKey(let id) = credential else { return Grant(user: name) }
        return Grant(user: name, apiKey: id)
    }

    public func may(_ permission: Permission) -> Bool { permissions.contains(permission) }

    /// Whether the caller may run the steps of a queue. Only API keys are limited to some.
    public func mayWork(on queue: String) -> Bool {
        guard case .apiKey = credential else { return may(.workQueues) }
        return may(.workQueues) && (queues.contains(queue) || queues.contains("*"))
    }

    /// Whether the caller's roles allow more than reading for this user's objects.
    func controls(_ object: Ownership) -> Bool { reachesAllTasks || object.isOwned(by: name) }
}
