/// What a route lets a caller do. Every route names one, or says that it is open.
public enum Permission: String, CaseIterable, Sendable {
    case readTasks = "task:read"
    case createTasks = "task:create"
    case executeTasks = "task:execute"
    case cancelTasks = "task:cancel"
    case deleteTasks = "task:delete"
    /// Decide about steps that wait for a person.
    case approveSteps = "task:approve"
    case readAgents = "agent:read"
    case changeAgents = "agent:admin"
    /// Claim and run steps as a worker. An API key also needs the queue.
    case workQueues = "queue:work"
    /// List the secrets that one owns or that are shared with one, and name them in tasks.
    case useSecrets = "secret:use"
    /// Create secrets, and replace and delete one's own.
    case writeSecrets = "secret:write"
    /// List, replace and delete all secrets. Using one still needs its owner's consent.
    case changeSecrets = "secret:admin"
    /// Read integrations, rules, inbound events and deliveries.
    case readIntegrations = "integration:read"
    /// Perform actions on platforms, test integrations and decide about deliveries.
    case useIntegrations = "integration:use"
    /// Create, change and delete integrations and rules.
    case changeIntegrations = "integration:admin"
    case readAnalytics = "analytics:read"
    /// Ask models, at the cluster's expense.
    case useProviders = "provider:use"
    case readProviders = "provider:read"
    case changeProviders = "provider:admin"
    /// Oneself: who one is, one's own keys, logins and notifications.
    case useAccount = "account:use"
    case readUsers = "user:read"
    case changeUsers = "user:admin"
    case readAudit = "audit:read"
    case monitorSystem = "system:monitor"
    /// Take the whole state away: every task, and the hashes of all passwords.
    case backUp = "system:backup"
    case readCluster = "cluster:read"
    case changeCluster = "cluster:admin"
    case readContract = "contract:read"
}
