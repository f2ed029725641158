public import ClusterState
public import Providers

/// Decides who pays for a model call, and which quotas apply.
extension ClusterState {
    /// - Parameters:
    ///   - teams: the user's.
    ///   - requestedTeam: the team of the request or of the task.
    public func attribution(
        tenant: String, keyID: String?, teams: [String], requestedTeam: String?, tags: [String],
        step: Attribution.Step? = nil
    ) -> Attribution? {
        var team = requestedTeam ?? (teams.count == 1 ? teams[0] : nil)
        if let keyID, let bound = credential(tenant: tenant, id: keyID)?.record.spec.key.team, !bound.isEmpty {
            team = bound
        } else if !teams.contains(where: { $0 == team }) {
            // Naming no team, or another team, does not avoid the limits of one's own.
            team = teams.first { quota(of: .team($0), tenant: tenant) != nil } ?? team
        }
        var quotas: [Quota] = []
        if let keyID, let quota = quota(of: .key(keyID), tenant: tenant) { quotas.append(quota) }
        if let id = step?.workerKeyID, id != keyID, let quota = quota(of: .key(id), tenant: tenant) {
            quotas.append(quota)
        }
        if let team, let quota = quota(of: .team(team), tenant: tenant) { quotas.append(quota) }
        guard team != nil || step != nil || !tags.isEmpty || !quotas.isEmpty else { return nil }
        return Attribution(team: team, step: step, tags: tags, quotas: quotas)
    }

    /// The calls of a backtest belong to no task or agent, so they stay out of their statistics.
    public func account(of backtest: BacktestRecord, tags: [String]) -> SpendingAccount {
        let spec = backtest.spec
        var account = SpendingAccount(tenant: backtest.tenant, principal: spec.grant.user)
        account.keyID = spec.grant.apiKey.isEmpty ? nil : currentKey(for: spec.grant.apiKey, tenant: backtest.tenant)
        account.attribution = attribution(
            tenant: backtest.tenant, keyID: account.keyID,
            teams: user(tenant: backtest.tenant, name: spec.grant.user)?.record.spec.allTeams ?? [],
            requestedTeam: spec.team.isEmpty ? nil : spec.team, tags: Set(tags + ["backtest", backtest.name]).sorted())
        return account
    }

    /// The user and the key that have started this run of a task pay for it. Nil if the state lacks the task.
    public func account(ofStep ordinal: UInt32, of key: TaskKey, tags: [String] = []) -> SpendingAccount? {
        guard let task = task(key) else { return nil }
        let spec = task.spec
        let grant = task.grant
        func current(_ id: String) -> String? { id.isEmpty ? nil : currentKey(for: id, tenant: key.tenant) }

        var account = SpendingAccount(
            tenant: key.tenant, principal: grant.startedBy.isEmpty ? grant.user : grant.startedBy)
        account.keyID = current(grant.apiKey)
        let teams = user(tenant: key.tenant, name: account.principal)?.record.spec.allTeams ?? []
        let chargesTaskTeam = !spec.team.isEmpty && (grant.startedBy.isEmpty || teams.contains(spec.team))
        let lease = task.record.job(ofStep: ordinal)?.lease ?? Lease()
        var step = Attribution.Step(
            taskID: key.id, agent: spec.steps[Int(ordinal)].agent,
            workerKeyID: current(lease.grant.apiKey), version: lease.version.isEmpty ? nil : lease.version,
            conversationID: key.conversationID(incarnation: incarnation(ofTask: key, spec)))
        if spec.hasCustomer { step.customer = ledgerDigest(of: spec.customer, tenant: key.tenant) }
        account.attribution = attribution(
            tenant: key.tenant, keyID: account.keyID, teams: teams, requestedTeam: chargesTaskTeam ? spec.team : nil,
            tags: tags, step: step)
        return account
    }
}
