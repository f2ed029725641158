package import Access
package import AgentRuntime
package import Automation
package import Cache
package import Egress
package import Orchestration
package import Providers
package import Storage

/// What `BaseAPI` is built from.
package struct APIServices: Sendable {
    package var accounts: AccessControl
    package var catalog: AgentCatalog
    package var workspace: Workspace
    package var router: ProviderRouter
    package var automation: Automation
    package var journal: JournalRecorder
    /// Nil without PostgreSQL, like `history`.
    package var store: (any TaskStore)?
    package var history: StoredHistory?
    /// For archived tasks and analytics results. Nil: every read queries PostgreSQL.
    package var cache: TieredCache?
    /// Uploads and full lists of findings.
    package var files: FileStore?
    /// Whether a task may name a file in `parameters.secret_file`.
    package var allowsSecretFiles = true
    package var learner = Learner()
    package var paths = PathResolver(cacheLifetime: .seconds(1))
    /// The current policy for the targets of tasks.
    package var egress: @Sendable () -> EgressPolicy = { EgressPolicy() }
    package init(
        accounts: AccessControl, catalog: AgentCatalog, workspace: Workspace, router: ProviderRouter,
        automation: Automation, journal: JournalRecorder
    ) {
        self.journal = journal
        self.accounts = accounts
        self.catalog = catalog
        self.workspace = workspace
        self.router = router
        self.automation = automation
    }
}
