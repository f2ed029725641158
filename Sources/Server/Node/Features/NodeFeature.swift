import APISupport
import APICore
import Orchestration

/// A part of a node with its own settings, routes and background work. `docs/contributing.md` has an example.
protocol NodeFeature: Sendable {
    associatedtype Settings: SettingGroup = NoSettings

    /// Creates the feature without starting anything. It passes each route group and duty only what that one uses.
    init(_ settings: Settings, on node: NodeParts, api: BaseAPI) throws(CommandFailure)

    var routeGroups: [any RouteGroup] { get }
    var duties: [LeaderDuty] { get }
    var services: [BackgroundService] { get }
    /// The feature's components in `/api/v1/health`. Must not block.
    var health: [ComponentHealth] { get }

    /// Route groups that respond by calling the routes of all features, such as the MCP endpoint.
    func routeGroups(calling routes: [Route]) -> [any RouteGroup]
}

extension NodeFeature {
    var routeGroups: [any RouteGroup] { [] }
    var duties: [LeaderDuty] { [] }
    var services: [BackgroundService] { [] }
    var health: [ComponentHealth] { [] }

    func routeGroups(calling routes: [Route]) -> [any RouteGroup] { [] }

    static var settingGroup: any SettingGroup.Type { Settings.self }

    static func make(on node: NodeParts, api: BaseAPI) throws(CommandFailure) -> any NodeFeature {
        try Self(node.configuration[Settings.self], on: node, api: api)
    }
}

enum NodeFeatures {
    /// Settings and health components are listed in this order.
    static let all: [any NodeFeature.Type] = [
        TasksFeature.self,
        EventsFeature.self,
        GatewayFeature.self,
        AgentsFeature.self,
        ClusterFeature.self,
        AccountsFeature.self,
        AnalyticsFeature.self,
        TrendsFeature.self,
        DashboardFeature.self,
        InputsFeature.self,
        KeyringFeature.self,
        ObjectStoreFeature.self,
        AutomationFeature.self,
        CacheFeature.self,
        GraphFeature.self,
        MCPFeature.self,
        LearningFeature.self,
        WorkersFeature.self,
        JournalFeature.self,
        QuotasFeature.self,
        UsageFeature.self,
        SandboxFeature.self,
        DatabaseFeature.self,
    ]
}
