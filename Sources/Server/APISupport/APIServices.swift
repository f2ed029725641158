package import Access
package import AgentRuntime
package import Automation
package import Cache
package import Egress
package import MCP
package import Orchestration
package import Providers
package import Storage
package import Workers

/// What `BaseAPI` is built from. Each route group receives only the part that it uses.
package struct APIServices: Sendable {
    package var accounts: AccessControl
    package var catalog: AgentCatalog
    package var workspace: Workspace
    package var router: ProviderRouter
    package var automation: Automation
    package var workers: WorkerPresence
    package var journal: JournalRecorder
    /// Providers that could be configured. Configured ones may be among them.
    package var catalogue: [CatalogueProvider] = []
    /// Nil without PostgreSQL, like `history` and `auditStore`.
    package var store: (any TaskStore)?
    package var history: StoredHistory?
    package var auditStore: (any AuditStore)?
    /// For archived tasks and analytics results. Nil: every read queries PostgreSQL.
    package var cache: TieredCache?
    /// Uploads and full lists of findings.
    package var files: FileStore?
    package var mcp: MCPServers?
    /// Whether a task may name a file in `parameters.secret_file`.
    package var allowsSecretFiles = true
    package var learner = Learner()
    package var paths = PathResolver(cacheLifetime: .seconds(1))
    /// The current policy for the targets of tasks.
    package var egress: @Sendable () -> EgressPolicy = { EgressPolicy() }
    /// Empty: `/ui/` explains how to build the dashboard.
    package var dashboard: [EmbeddedFile] = []

    package init(
        accounts: AccessControl, catalog: AgentCatalog, workspace: Workspace, router: ProviderRouter,
        automation: Automation, workers: WorkerPresence, journal: JournalRecorder
    ) {
        self.accounts = accounts
        self.catalog = catalog
        self.workspace = workspace
        self.router = router
        self.automation = automation
        self.workers = workers
        self.journal = journal
    }
}
