import APICore
import APISupport
import AdminAPI
import ClusterState
import Orchestration
import Telemetry

/// The settings under `quotas`.
struct QuotaSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "quotas.log_megabytes", kind: .integer(0...1 << 30), standard: "0",
            meaning: "Maximum total size of the log lines of one user's tasks. 0: as much as inputs.quota_megabytes.")
    ]

    /// Nil: as much as the quota for files.
    let logBytes: Int?

    init(_ reader: inout SettingReader, files: SettingFiles) {
        let megabytes: Int = reader.integer("quotas.log_megabytes")
        logBytes = megabytes == 0 ? nil : megabytes << 20
    }
}

/// Reports the use of quotas and shared tables.
struct QuotasFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: QuotaSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [QuotaRoutes(api.context, files: node.files, journal: node.journal, mcp: node.mcp)]
        let cluster: Cluster = node.cluster
        node.registry.gauges(
            "amas_shared_table_used_ratio", help: "Used part of a table that users share. Its reserve starts at 0.5.",
            unit: .ratio, labels: ["table"]
        ) { [weak cluster, mcp = node.mcp] in
            guard let cluster, cluster.hasRecovered else { return [] }
            return QuotaRoutes.tables(in: cluster.state, mcp).map { table in
                MetricSample([table.name], Double(table.total) / Double(table.limit.capacity))
            }
        }
    }
}
