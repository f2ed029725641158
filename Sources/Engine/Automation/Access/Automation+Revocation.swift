package import ClusterState
import JSON
import Logging
public import Orchestration

/// A schedule or a rule, with the authority under which it runs.
package struct OwnedAutomation: Sendable {
    package let kind: AutomationObject
    package let name: String
    package let role: RequiredRole
    /// Why it is paused, or is about to be.
    package let revocation: String?
    /// The `callback_url` of the tasks that it submits.
    package let callbackURL: String?
    fileprivate let id: String
    fileprivate let owner: Owner

    package var grant: Grant { owner.grant }
    package var team: String { owner.ownership.team }

    package static func all(in state: ClusterState) -> [OwnedAutomation] {
        func owned(
            _ kind: AutomationObject, _ value: some Named, _ owner: Owner, _ role: RequiredRole, _ task: JSONValue?
        ) -> OwnedAutomation {
            let revocation =
                owner.revocation
                ?? state.revocation(of: owner.grant, tenant: tenant, needing: role, team: owner.ownership.team)
            return OwnedAutomation(
                kind: kind, name: value.name, role: role, revocation: revocation,
                callbackURL: task?["callback_url"]?.stringValue, id: value.id, owner: owner)
        }
        return Schedule.registry.all(in: state).map { owned(.schedule, $0, $0.owner, .user, $0.task.template) }
            + Rule.registry.all(in: state).map { owned(.rule, $0, $0.owner, .manager, $0.definition["task"]) }
    }
}

extension Automation {
    /// Stores why a schedule or rule is paused, so that it stays paused when its owner is enabled again. Until then, the
    /// check of the owner keeps it from firing.
    public var revocationDuty: LeaderDuty {
        LeaderDuty(name: "pause revoked schedules and rules", wakesOn: { $0.grantChangeCount }) { _ in
            let state = log.state
            var next = LeaderDuty.Next.idle
            for item in OwnedAutomation.all(in: state) where item.revocation != item.owner.revocation {
                var owner = item.owner
                owner.revocation = item.revocation
                guard try await log.commit(giving(item, to: owner, in: state)) else {
                    next = .after(.zero)
                    continue
                }
                logger.notice(
                    "automation paused after a revocation",
                    metadata: ["id": "\(item.id)", "reason": "\(item.revocation ?? "")"])
            }
            return next
        }
    }

    /// - Parameter successor: nil deletes it.
    package func decide(_ item: OwnedAutomation, for successor: String?, by caller: Caller, intake: any TaskIntake)
        async throws(AutomationError)
    {
        guard let successor else {
            return try await item.kind == .rule ? deleteRule(item.id, by: caller) : deleteSchedule(item.id, by: caller)
        }
        // The bound on its permissions stays, so that it gains none with a more powerful owner.
        let owner = Owner(name: successor, permissions: item.owner.permissions, team: item.owner.team)
        try await checkTask(of: item, for: owner, intake)
        let act = caller.act(on: "\(item.kind.rawValue)/\(item.id)")
        // The duty may store the pause in between, which it does once.
        for _ in 0..<2 where try await log.commit(giving(item, to: owner, in: log.state), act: act) { return }
        throw .contended
    }

    /// The task may name an upload or a secret that only the old owner could use.
    private func checkTask(of item: OwnedAutomation, for owner: Owner, _ intake: any TaskIntake)
        async throws(AutomationError)
    {
        let state = log.state
        if item.kind == .schedule {
            let schedule = try Schedule.registry.get(item.id, in: state).value
            try await schedule.task.check(with: schedule.context(at: now), for: owners.submitter(owner), intake)
        } else if case let rule = try Rule.registry.get(item.id, in: state).value, let task = rule.definition["task"] {
            try await TaskTemplate(template: task).check(
                with: rule.examples(in: state)[0], for: owners.submitter(owner), intake)
        }
    }

    private func giving(_ item: OwnedAutomation, to owner: Owner, in state: ClusterState) throws(AutomationError)
        -> Transaction
    {
        guard item.kind == .schedule else {
            let old = try Rule.registry.get(item.id, in: state)
            var rule = old.value
            rule.owner = owner
            return try saving(rule, replacing: old, in: state)
        }
        let old = try Schedule.registry.get(item.id, in: state)
        var schedule = old.value
        schedule.owner = owner
        schedule.nextWall = schedule.isEnabled && owner.revocation == nil ? try schedule.timing().next(after: now) : nil
        schedule.isBuffered = false
        return try Schedule.registry.save(schedule, as: schedule.record, replacing: old, in: state)
    }
}

extension Owner {
    func requireUnrevoked() throws(AutomationError) {
        guard let revocation else { return }
        throw .conflict(
            "it is paused because \(revocation); an administrator can reassign it, or you can save it as your own")
    }

    /// A definition as the API shows it.
    func showing(_ definition: JSONValue) -> JSONValue {
        (revocation == nil ? definition : definition.merging(["enabled": false])).appending([
            "paused_reason": JSONValue(revocation)
        ])
    }
}
