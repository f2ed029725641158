public import ClusterState
import Postgres
import Secrets
import SwiftProtobuf

/// Which conversations a list has. It means the same in Swift and in SQL.
public struct ConversationFilter: Sendable {
    public let tenant: String
    public var agent: String?
    /// Nil for all owners.
    public var owners: TeamScope?
    /// One of `owners`.
    public var owner: Ownership?
    public var key: String?
    public var customer: String?
    /// Only `failed` and `waitingApproval` can be found in PostgreSQL; it has none of the latter.
    public var status: ConversationStatus?

    public init(tenant: String) { self.tenant = tenant }

    public var search: ConversationSearch? { key.map { .key($0) } ?? customer.map { .customer($0) } }

    public func includes(_ record: ConversationRecord, in state: ClusterState) -> Bool {
        func allows(_ wanted: String?, _ text: String) -> Bool { wanted?.utf8.elementsEqual(text.utf8) != false }
        let name = record.name
        return allows(agent, name.agent) && allows(key, name.key) && allows(customer, record.customer)
            && allows(owner?.owner, name.user) && allows(owner?.team, name.team)
            && owners?.contains(name.ownership) != false && status.map { $0 == state.status(of: record) } != false
    }

    fileprivate func conditions(_ sql: inout BoundSQL) -> [String] {
        var conditions = ["NOT is_deleted", "tenant = \(sql.bind(.text(tenant.storable)))"]
        if let agent { conditions.append("agent = \(sql.bind(.text(agent.storable)))") }
        if let owner {
            conditions.append("owner_user = \(sql.bind(.text(owner.owner.storable)))")
            conditions.append("owner_team = \(sql.bind(.text(owner.team.storable)))")
        }
        if let customer {
            conditions.append(
                "customer_digest = \(sql.bind(.bytea(Customer.digest(ofLabel: customer, tenant: tenant))))")
        }
        if let status { conditions.append(status == .failed ? "is_failed" : "false") }
        if let owners {
            let own = "owner_user = \(sql.bind(.text(owners.user.storable))) AND owner_team = ''"
            let teams = owners.teams.isEmpty ? "false" : "owner_team = ANY (\(sql.bind(.textArray(owners.teams))))"
            conditions.append("(\(own) OR owner_user = '' AND \(teams))")
        }
        return conditions
    }
}

extension ConversationStore {
    public struct Listed: Sendable {
        public let position: ConversationPosition
        /// Without the state. It has no head if that cannot be decrypted.
        public fileprivate(set) var archived = ArchivedConversation()
        fileprivate let expiresAt: UInt64
    }

    /// The most recently active first.
    public func list(
        _ filter: ConversationFilter, from start: ConversationPosition?, limit: Int, in state: ClusterState
    ) async throws -> [Listed] {
        var sql = BoundSQL()
        var conditions = filter.conditions(&sql)
        if let key = filter.key {
            var matches: [String] = []
            if state.supportsChats {
                matches.append("key_digest = \(sql.bind(.bytea(Self.keyDigest(key, tenant: filter.tenant))))")
            }
            if try await hasRowsWithoutKeyDigest(in: state) {
                let digests = try await possibleDigests(ofKey: key, filter, in: state)
                matches.append("name_digest = ANY (\(sql.bind(.array(.bytea, digests.map { .bytea($0.bytes) }))))")
            }
            conditions.append("(\(matches.joined(separator: " OR ")))")
        }
        if let start {
            let place = [start.revision, start.incarnation].map { sql.bind(.unsigned($0)) }
            conditions.append("(revision, incarnation) <= (\(place[0]), \(place[1]))")
        }
        return try await heads(conditions, order: "revision DESC, incarnation DESC", limit: limit, sql, in: state)
    }

    /// The digest of a name without an agent and an owner.
    static func keyDigest(_ key: String, tenant: String) -> [UInt8] {
        ConversationDigest(.with { $0.key = key }, tenant: tenant).bytes
    }

    /// A row gets the digest of its key when it is next written at state machine version 14.
    private func hasRowsWithoutKeyDigest(in state: ClusterState) async throws(StorageError) -> Bool {
        guard state.supportsChats else { return true }
        let statement = PostgresStatement(
            "SELECT mark FROM conversations WHERE key_digest IS NULL AND NOT is_deleted ORDER BY mark LIMIT 1")
        return try await read([statement], in: state)[0].first != nil
    }

    /// An older row has a key only sealed and within the digest of a whole name. So this tries the key with every agent
    /// and owner, which it finds by skipping through their indexes.
    private func possibleDigests(ofKey key: String, _ filter: ConversationFilter, in state: ClusterState)
        async throws(StorageError) -> [ConversationDigest]
    {
        func distinct(_ columns: String) -> PostgresStatement {
            let first = "SELECT \(columns) FROM conversations WHERE NOT is_deleted"
            let previous = columns.split(separator: ", ").map { "found.\($0)" }.joined(separator: ", ")
            return PostgresStatement(
                """
                WITH RECURSIVE found AS (
                    (\(first) ORDER BY \(columns) LIMIT 1)
                    UNION ALL SELECT later.* FROM found,
                        LATERAL (\(first) AND (\(columns)) > (\(previous)) ORDER BY \(columns) LIMIT 1) later
                ) SELECT * FROM found
                """)
        }
        var agents = [filter.agent].compactMap(\.self)
        if agents.isEmpty {
            agents = try await read([distinct("agent")], in: state)[0]
                .decoded { row throws(PostgresError) -> String in try row.decode("agent") }
        }
        var owners = [filter.owner].compactMap(\.self)
        if owners.isEmpty, let scope = filter.owners {
            owners = [Ownership(owner: scope.user, team: "")] + scope.teams.map { Ownership(owner: "", team: $0) }
        } else if owners.isEmpty {
            owners = try await read([distinct("owner_user, owner_team")], in: state)[0]
                .decoded { row throws(PostgresError) -> Ownership in
                    Ownership(owner: try row.decode("owner_user"), team: try row.decode("owner_team"))
                }
        }
        var name = ConversationName()
        name.key = key
        return agents.flatMap { agent in
            owners.map { owner in
                name.agent = agent
                name.user = owner.owner
                name.team = owner.team
                return ConversationDigest(name, tenant: filter.tenant)
            }
        }
    }

    /// Those whose idle period had ended by a cluster time, according to their copies.
    public func expired(by time: UInt64, after last: Listed?, limit: Int, in state: ClusterState) async throws
        -> [Listed]
    {
        var sql = BoundSQL()
        let bounds: [String] = [time, last?.expiresAt ?? 0, last?.archived.incarnation ?? 0].map {
            sql.bind(.unsigned($0))
        }
        let conditions = [
            "expires_at > 0", "expires_at <= \(bounds[0])", "(expires_at, incarnation) > (\(bounds[1]), \(bounds[2]))",
        ]
        return try await heads(conditions, order: "expires_at, incarnation", limit: limit, sql, in: state)
    }

    private func heads(
        _ conditions: [String], order: String, limit: Int, _ sql: BoundSQL, in state: ClusterState
    ) async throws -> [Listed] {
        // The best index depends on how many conversations an agent or an owner has.
        let planning = PostgresStatement("SELECT set_config('plan_cache_mode', 'force_custom_plan', true)")
        let statement = PostgresStatement(
            """
            SELECT c.name_digest, c.incarnation, c.mark, c.revision, c.expires_at, 0 AS kind, 0 AS number, r.*
            FROM (
                SELECT * FROM conversations WHERE \(conditions.joined(separator: " AND ")) ORDER BY \(order) LIMIT \(limit)
            ) c LEFT JOIN LATERAL (
                SELECT key_id, data FROM conversation_rows WHERE name_digest = c.name_digest
                    AND incarnation = c.incarnation AND kind = \(ConversationRow.Kind.head.rawValue) LIMIT 1
            ) r ON true ORDER BY \(order)
            """, sql.values)
        let result = try await read([planning, statement], in: state)[1]
        let values = try await result.decoded(ConversationRow.decode).opened(with: vault)
        return try zip(result, values).map { row, value in
            let position = ConversationPosition(
                revision: try row.unsigned("revision"), incarnation: try row.unsigned("incarnation"))
            var listed = Listed(position: position, expiresAt: try row.unsigned("expires_at"))
            listed.archived.mark = try row.unsigned("mark")
            listed.archived.incarnation = position.incarnation
            if let head: ConversationRecord = try? value.decoded(), head.hasName { listed.archived.head = head }
            return listed
        }
    }
}
