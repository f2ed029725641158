package import APICore
import APISupport
import Access
import Automation
package import ClusterState
import HTTPTypes
import JSON
package import MCP
package import Orchestration
package import Storage

/// Shows callers what they use of each quota and shared table.
package struct QuotaRoutes: RouteGroup, RequestHandler {
    private struct Row: Sendable {
        let name: String
        let unit: String
        /// Nil if its store is absent or unavailable.
        let used: Int?
        let limit: Int
    }

    private static let listedTasks: Int = 20

    package let context: APIContext
    private let files: FileStore?
    private let journal: JournalRecorder
    private let mcp: MCPServers?

    package init(_ context: APIContext, files: FileStore?, journal: JournalRecorder, mcp: MCPServers?) {
        self.context = context
        self.files = files
        self.journal = journal
        self.mcp = mcp
    }

    package var schemas: [NamedSchema] {
        let quota: JSONValue = Schemas.record([
            "name": Schemas.string, "unit": Schemas.word(["bytes", "count"]), "used": Schemas.nullable(Schemas.integer),
            "limit": Schemas.integer,
        ])
        let task: JSONValue = Schemas.record([
            "task_id": Schemas.string, "value_bytes": Schemas.integer, "log_bytes": Schemas.integer,
            "history_bytes": Schemas.integer,
        ])
        let report: JSONValue = Schemas.record([
            "quotas": Schemas.list(of: quota), "largest_tasks": Schemas.nullable(Schemas.list(of: task)),
        ])
        return [("QuotaReport", report)]
    }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/quotas", access: .needs(.createTasks), operation: "read_quotas",
                summary: "Get your use of each quota, and your tasks that store most.",
                responses: [.init(200, "Your quotas.", schema: "QuotaReport")], handler: read)
        ]
    }

    package static func tables(in state: ClusterState, _ mcp: MCPServers?) -> [SharedTable] {
        var tables: [SharedTable] = [state.agentTable, state.secretTable] + state.automationTables
        if let mcp { tables.append(mcp.table(in: state)) }
        return tables
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let state: ClusterState = cluster.state
        let account = StorageAccount(tenant: call.caller.tenant, user: call.caller.name)
        let (rows, tasks): ([Row], [TaskStorage]?) = try await Problem.offLoop { () -> ([Row], [TaskStorage]?) in
            let rows: [Row] = await storedRows(of: account, in: state) + replicatedRows(of: account.user, in: state)
            // The user's tasks may belong to other teams than the key's.
            guard call.caller.boundTeam == nil else { return (rows, nil) }
            let tasks: [TaskStorage]? = try? await journal.store?.largestTasks(
                of: account, limit: Self.listedTasks, in: state)
            return (rows, tasks)
        }
        return Answer.json { json in
            json.name("quotas")
            json.array(of: rows) { json, row in
                json.object { json in
                    json.field("name", row.name)
                    json.field("unit", row.unit)
                    json.field("used", row.used)
                    json.field("limit", row.limit)
                }
            }
            json.name("largest_tasks")
            guard let tasks else { return json.null() }
            json.array(of: tasks) { json, task in
                json.object { json in
                    json.field("task_id", task.taskID)
                    json.field("value_bytes", task.valueBytes)
                    json.field("log_bytes", task.logBytes)
                    json.field("history_bytes", task.historyBytes)
                }
            }
        }
    }

    private func storedRows(of account: StorageAccount, in state: ClusterState) async -> [Row] {
        var rows: [Row] = []
        if let files {
            let usage = try? await files.usage(tenant: account.tenant, owner: account.user)
            rows.append(Row(name: "files", unit: "bytes", used: usage?.bytes, limit: files.limits.quotaBytes))
            rows.append(Row(name: "uploads", unit: "count", used: usage?.uploads, limit: files.limits.uploadsPerUser))
        }
        let logs: [StorageAccount: Int]? = try? await journal.store?.logBytes(of: [account], in: state)
        let logBytes: Int? = logs.map { $0[account] ?? 0 }
        return rows + [Row(name: "log_lines", unit: "bytes", used: logBytes, limit: journal.policy.logQuotaBytes)]
    }

    private func replicatedRows(of user: String, in state: ClusterState) -> [Row] {
        let admission = Row(
            name: "task_memory", unit: "bytes", used: Int(clamping: state.admissionBytes(of: user)),
            limit: Int(clamping: state.settings.admissionLimitBytes))
        let tables: [Row] = Self.tables(in: state, mcp).map { table in
            let share = state.share(of: table, for: user)
            return Row(name: table.name, unit: "count", used: share.used, limit: share.limit)
        }
        let history = Row(
            name: "task_history", unit: "bytes", used: Int(clamping: state.foldedBytes(of: user)),
            limit: Int(clamping: state.historyLimitBytes))
        let memory: SharedTable = state.integrationMemory
        let held = state.share(of: memory, for: user)
        let integrations = Row(name: memory.name, unit: "bytes", used: held.used, limit: held.limit)
        return [admission, history, integrations] + tables
    }
}
