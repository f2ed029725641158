extension ClusterState {
    /// Shared tables have a reserve above their limit.
    public static let reservesSince: UInt32 = 13

    public var agentTable: SharedTable {
        let agents = tables.agents
        return SharedTable(name: "agents", limit: SharedLimit(limits.agents), total: agents.count) { user in
            agents.rows.count { Bytes.equal($0.value.record.createdBy, user) }
        }
    }

    /// The credentials of integrations and MCP servers have no owner, and count as those of one user.
    public var secretTable: SharedTable {
        let secrets = tables.secrets
        return SharedTable(name: "secrets", limit: SharedLimit(limits.secrets), total: secrets.count) { user in
            secrets.rows.count { Bytes.equal($0.value.record.owner, user) }
        }
    }

    public func hasRoom(in table: SharedTable, for user: String) -> Bool {
        guard machineVersion >= Self.reservesSince else { return table.total < table.limit.limit }
        return table.limit.admits(total: table.total, own: table.count(user))
    }

    /// How many rows the user has, and can have beside those of the other users.
    public func share(of table: SharedTable, for user: String) -> (used: Int, limit: Int) {
        let own: Int = table.count(user)
        let others: Int = table.total - own
        guard machineVersion >= Self.reservesSince else { return (own, max(0, table.limit.limit - others)) }
        return (own, table.limit.allowance(others: others))
    }

    /// What the user's tasks take of the admission budget.
    public func admissionBytes(of user: String) -> UInt64 { indexes.userLoads[UserKey(user)]?.bytes ?? 0 }
}
