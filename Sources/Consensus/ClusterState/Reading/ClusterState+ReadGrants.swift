/// The least role that some work needs. The lists belong to the state machine version.
public enum RequiredRole: String, Sendable {
    /// For tasks, schedules and secrets.
    case user
    /// For leases and rules.
    case manager

    public var roles: [String] {
        switch self {
        case .user: Self.userRoles
        case .manager: Self.managerRoles
        }
    }

    private static let managerRoles = ["manager", "admin"]
    private static let userRoles = ["user", "analyst"] + managerRoles
}

extension Grant {
    public init(user: String, apiKey: String = "") {
        self.init()
        self.user = user
        self.apiKey = apiKey
    }

    func isBounded(_ limits: Limits) -> Bool {
        max(user.utf8.count, startedBy.utf8.count) <= limits.principalBytes
            && apiKey.utf8.count <= limits.credentialIDBytes
    }
}

extension TaskRecord {
    func grant(of spec: @autoclosure () -> TaskSpec) -> Grant {
        guard !hasGrant else { return grant }
        let ownership = spec().ownership
        return Grant(user: ownership.assignee ?? ownership.owner)
    }
}

extension TaskView {
    /// Its creator's, unless an administrator has reassigned it.
    public var grant: Grant { record.grant(of: spec) }
}

extension SecretRecord {
    public var grant: Grant { Grant(user: owner, apiKey: apiKey) }
}

extension ClusterState {
    enum RevokedKind: String {
        case key, agent
        /// A key for this queue was revoked. Leases from before version 12 name no key, so all of those end.
        case queue
    }

    /// The number of tasks that a revocation holds.
    public var revokedTaskCount: Int { indexes.revokedCount }

    /// Whether a revocation has not reached all tasks yet.
    public var isReviewing: Bool { tables.work[WorkKey(.review)] != nil }

    /// Changes whenever a grant may have been revoked.
    public var grantChangeCount: UInt64 {
        (tables.users.changeCount + tables.revocations.changeCount) * 2 + (settings.separatesTeams ? 1 : 0)
    }

    /// Why a grant is no longer valid; nil while it is. The operator key and callers that only an identity provider
    /// knows have no user, and are never revoked. Apply stores these texts.
    public func revocation(of grant: Grant, tenant: String, needing role: RequiredRole, team: String = "") -> String? {
        guard supportsTeams else { return nil }
        if let user = tables.users[BytesKey([tenant.utf8, grant.user.utf8])] {
            if user.isRemoved { return "the user \(grant.user) was deleted" }
            if user.spec.isDisabled { return "the user \(grant.user) was disabled" }
            guard user.spec.roles.contains(where: { held in role.roles.contains { Bytes.equal($0, held) } }) else {
                return "the user \(grant.user) lost the permissions of the role \(role.rawValue)"
            }
            if !team.isEmpty, settings.separatesTeams, !user.spec.isAdministrator,
                !(user.spec.teams + user.spec.groupTeams).contains(where: { Bytes.equal($0, team) })
            {
                return "the user \(grant.user) left the team \(team)"
            }
        }
        if !grant.startedBy.isEmpty,
            let reason = revocation(of: Grant(user: grant.startedBy), tenant: tenant, needing: role, team: team)
        {
            return reason
        }
        let key = currentKey(for: grant.apiKey, tenant: tenant)
        return revoked(.key, key, tenant: tenant) == nil ? nil : "the API key \(key) was revoked"
    }

    /// The last successor of a key, or the key itself.
    public func currentKey(for key: String, tenant: String) -> String {
        var current = key
        var revision: UInt64 = 0
        // Each successor is revoked later than its predecessor, so the walk ends.
        while let row = revoked(.key, current, tenant: tenant), !row.successor.isEmpty, row.revision > revision {
            current = row.successor
            revision = row.revision
        }
        return current
    }

    /// A successor does not get the leases of a key: the holder of the old key has their tokens too.
    func isLeaseRevoked(_ job: JobRecord, tenant: String) -> Bool {
        guard job.lease.hasGrant else {
            return job.hasLease && [job.queue, "*"].contains { revoked(.queue, $0, tenant: tenant) != nil }
        }
        let team = settings.separatesTeams ? agent(tenant: tenant, id: job.agent)?.record.spec.team : nil
        return revoked(.key, job.lease.grant.apiKey, tenant: tenant) != nil
            || revocation(of: job.lease.grant, tenant: tenant, needing: .manager, team: team ?? "") != nil
    }

    /// Whether a leased job is about to be taken from its worker, for the worker's grant or the task's.
    public func isRevoked(_ job: JobView) -> Bool {
        isLeaseRevoked(job.record, tenant: job.task.key.tenant)
            || revocation(of: job.task.key, job.task.record, job.task.spec) != nil
    }

    func revocation(of key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> String? {
        revocation(of: record.grant(of: spec), tenant: key.tenant, needing: .user, team: spec.team)
    }

    /// Why a secret no longer works for any user; nil while it does.
    public func revocation(of secret: SecretRecord, tenant: String) -> String? {
        revocation(of: secret.grant, tenant: tenant, needing: .user)
    }

    /// Whether the agent that a task was submitted for is gone. An agent of another team that has taken its ID must not
    /// get the task.
    public func isDeleted(agent id: String, for task: TaskView) -> Bool {
        guard let deletion = revoked(.agent, id, tenant: task.key.tenant) else { return false }
        guard let agent = agent(tenant: task.key.tenant, id: id)?.record else { return true }
        guard settings.separatesTeams, deletion.revision > task.record.createdRevision else { return false }
        return !agent.isUsable(in: task.spec.ownership.scope)
    }

    func revoked(_ kind: RevokedKind, _ id: String, tenant: String) -> RevocationRecord? {
        guard !id.isEmpty, !tables.revocations.isEmpty else { return nil }
        return tables.revocations[BytesKey([tenant.utf8, kind.rawValue.utf8, id.utf8])]
    }
}
