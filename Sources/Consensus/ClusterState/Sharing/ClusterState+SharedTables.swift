extension ClusterState {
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

    /// Whether a task of this user can get another dry replay.
    func hasReplayRoom(for user: String) -> Bool {
        let replays = tables.replays
        let table = SharedTable(name: "replays", limit: SharedLimit(limits.replays), total: replays.count) { user in
            replays.rows.count { Bytes.equal($0.value.record.job.user, user) }
        }
        return hasRoom(in: table, for: user)
    }

    /// The bytes of the documents that are not history. Proposers check a user's share, because only they can read
    /// who owns an integration.
    public var documentLimit: SharedLimit { SharedLimit(Int(limits.liveDocumentBytes)) }

    /// Whether the documents leave no room for the new work of any user.
    var areDocumentsFull: Bool {
        let limit: Int = machineVersion >= Self.reservesSince ? documentLimit.capacity : documentLimit.limit
        return indexes.documents.liveBytes > UInt64(limit)
    }

    /// The size of an integration's pending events, open and uncertain deliveries, and receipts.
    public func heldBytes(ofIntegration id: String) -> Int {
        Int(indexes.documents.integrationBytes[BytesKey([id.utf8])] ?? 0)
    }

    /// The dead letter that a full list drops.
    var surplusDeadLetter: OutboxKey? {
        machineVersion >= Self.reservesSince ? indexes.deadLetterOwners.firstOfLargest : indexes.deadLetters.first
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
