import AdminAPI
import AgentRuntime
import ClusterState
import JSON
import Orchestration
import Raft
import Storage
import SwiftProtobuf
import Telemetry

/// Copies users, API keys, agents and cluster settings to PostgreSQL, without any secret or hash.
struct DirectoryProjector: Mirror {
    private static let rowsPerStatement: Int = 1_000
    private static let tenant: String = Cluster.defaultTenant

    let subject = "users and agents"
    let interval = Duration.seconds(2)
    let checkInterval = Duration.seconds(10)
    let catalog: AgentCatalog
    let tables: DirectoryTables

    struct Content: Equatable {
        var users: [String: UserRecord]
        var keys: [String: CredentialRecord]
        var agents: [String: AgentRecord]
        var settings: Settings
    }

    func changeKey(of state: ClusterState) -> UInt64 { state.directoryChangeCount }

    func isIntact(asOf revision: Revision, of cluster: ClusterIdentity) async throws(StorageError) -> Bool {
        try await tables.revision(of: cluster) == revision
    }

    func write(
        _ content: Content, of state: ClusterState, as cluster: ClusterIdentity
    ) async throws(StorageError) -> Bool {
        try await tables.replace(with: rows(of: content, in: state), asOf: state.revision, of: cluster)
        return true
    }

    func content(of state: ClusterState) -> Content? {
        guard state.machineVersion >= ClusterState.deletionSince else { return nil }
        var content = Content(users: [:], keys: [:], agents: [:], settings: state.settings)
        for user in state.users(tenant: Self.tenant) {
            content.users[user.name] = user.record
            for credential in state.credentials(tenant: Self.tenant, owner: user.name) {
                if case .key = credential.record.spec.kind { content.keys[credential.id] = credential.record }
            }
        }
        for agent in state.agents(tenant: Self.tenant) { content.agents[agent.id] = agent.record }
        return content
    }

    private func rows(of content: Content, in state: ClusterState) -> [DirectoryTables.Table: [[UInt8]]] {
        let tenant = JSONValue.string(Self.tenant)
        let users = content.users.map { name, user -> JSONValue in
            [
                "tenant": tenant, "username": .string(name), "display_name": .text(user.spec.displayName),
                "email": .text(user.spec.email), "roles": .texts(user.spec.roles),
                "is_active": .bool(!user.spec.isDisabled),
                "has_password": .bool(!user.spec.passwordHash.isEmpty), "identity_provider": .text(user.spec.issuer),
                "created_by": .stored(user.createdBy), "created_at": .time(user.createdWall),
                "updated_at": .time(max(user.createdWall, user.updatedWall)),
            ]
        }
        let keys = content.keys.map { id, key -> JSONValue in
            let end = key.expiresAt == 0 ? 0 : state.wallTimeMicroseconds &+ key.expiresAt &- state.now.microseconds
            return [
                "tenant": tenant, "key_id": .string(id), "username": .stored(key.spec.owner),
                "title": .stored(key.spec.key.title), "scopes": .texts(key.spec.key.scopes),
                "created_at": .time(key.createdWall), "last_used_at": .time(key.spec.key.usedWall),
                "expires_at": .time(end),
            ]
        }
        let builtin = catalog.declarations.filter { content.agents[$0.id.rawValue] == nil }.map { agent -> JSONValue in
            [
                "tenant": tenant, "agent_id": .string(agent.id.rawValue), "name": .stored(agent.name),
                "description": .stored(agent.description), "is_builtin": .bool(true),
                "task_types": .texts(agent.taskTypes.map(\.rawValue)),
                "tools": .texts(agent.tools.map(\.name.rawValue)),
            ]
        }
        let custom = content.agents.map { id, agent -> JSONValue in
            [
                "tenant": tenant, "agent_id": .string(id), "name": .stored(agent.spec.name),
                "description": .stored(agent.spec.description_p), "is_builtin": .bool(false),
                "task_types": .texts(agent.spec.taskTypes), "tools": .texts(agent.spec.tools + agent.spec.mcpTools),
                "version": .integer(Int64(agent.version)), "created_by": .stored(agent.createdBy),
                "created_at": .time(agent.createdWall), "updated_at": .time(max(agent.createdWall, agent.updatedWall)),
            ]
        }
        let settings = content.settings.described.map { setting -> JSONValue in
            ["key": .string(setting.name), "value": setting.value, "description": .string(setting.meaning)]
        }
        let all: [DirectoryTables.Table: [JSONValue]] = [
            .users: users, .apiKeys: keys, .agents: builtin + custom, .systemConfig: settings,
        ]
        return all.mapValues { rows in
            stride(from: 0, to: rows.count, by: Self.rowsPerStatement).map { start in
                JSONValue.array(Array(rows[start...].prefix(Self.rowsPerStatement))).written()
            }
        }
    }
}

extension JSONValue {
    fileprivate static func stored(_ text: String) -> JSONValue { .string(text.storable) }

    fileprivate static func text(_ text: String) -> JSONValue { text.isEmpty ? .null : .stored(text) }

    fileprivate static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.stored)) }

    fileprivate static func time(_ wall: UInt64) -> JSONValue {
        wall == 0 ? .null : .string(WallTime(microsecondsSince1970: Int64(clamping: wall)).rfc3339)
    }
}
