import APICore
import APISupport
import AdminAPI

/// Users, logins, keys, teams and the audit chain.
struct AccountsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let context = api.context
        let accounts = node.accounts.access
        routeGroups = [
            AccountRoutes(context, accounts: accounts),
            BrowserSessions(context, accounts: accounts),
            TeamRoutes(context),
            StartedWorkRoutes(
                context, accounts: accounts, automation: node.automation, intake: api.submission, files: node.files),
            AuditRoutes(context, auditStore: node.stores?.audit),
        ]
    }
}
