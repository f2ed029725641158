import Access
package import ClusterState
import JSON

/// The kinds of objects that routes name and list.
package enum AutomationObject: String, CaseIterable, Sendable {
    case integration, rule, schedule, delivery
}

/// Whose data an object holds.
package struct DataOwners: Sendable {
    /// Only teams decide about an integration.
    package var integration: Ownership?
    /// The object shows a task or a template of one, so the caller must be able to read this owner's tasks.
    package var task: Ownership?
}

extension Automation {
    /// - Parameter reference: an ID or a name.
    package static func find(
        _ kind: AutomationObject, _ reference: String, in state: ClusterState
    ) -> (id: String, owners: DataOwners)? {
        switch kind {
        case .integration:
            Integration.registry.find(reference, in: state).map {
                ($0.value.id, DataOwners(integration: $0.value.ownership))
            }
        case .rule:
            Rule.registry.find(reference, in: state).map { ($0.value.id, DataOwners(task: $0.value.owner.ownership)) }
        case .schedule:
            Schedule.registry.find(reference, in: state).map {
                ($0.value.id, DataOwners(task: $0.value.owner.ownership))
            }
        case .delivery:
            state.document(.delivery, reference)?.decoded(Delivery.self).map { ($0.id, $0.owners(in: state)) }
        }
    }

    /// - Parameter source: `tasks`, or an integration.
    package static func owners(ofEvent id: String, from source: String, in state: ClusterState) -> DataOwners? {
        // The route has checked the integration.
        guard source == DocumentName.tasks else { return DataOwners() }
        return state.document(.event, "\(source)/\(id)")?.taskEvent.map { DataOwners(task: $0.ownership) }
    }

    /// Checks that a user may read the event in a rule's context.
    func requireReading(
        _ context: JSONValue, of rule: Rule, by reader: Principal, in state: ClusterState
    ) async throws(AutomationError) {
        guard let task = context.taskOwnership else {
            guard reader.reaches(state.ownership(ofIntegration: rule.sourceID)) else { throw .notFound("event") }
            return
        }
        let permission = Permission.readTasks.rawValue
        guard reader.may(.readTasks) else { throw .forbidden("\(reader.name) lacks the permission \(permission)") }
        let request = ObjectAuthorizer.Request.readingTask(context["task"]?["id"]?.stringValue, of: task, from: "")
        switch try? await owners.objects.decide([request], for: reader).first {
        case .allowed: return
        case .hidden: throw .notFound("task")
        case .notOwner, .deniedByPolicy: throw .forbidden("the cluster's policy denies \(reader.name) \(permission)")
        case nil: throw .unavailable("the policy agent is unavailable")
        }
    }
}

extension Rule {
    /// Whether the rule gets an event while teams are separated. What a team's rule does is visible to that team, so it
    /// gets only that team's tasks, whatever else its owner may read.
    /// - Parameter principal: the owner; nil once revoked.
    func reaches(_ context: JSONValue, as principal: Principal?, in state: ClusterState) -> Bool {
        guard state.settings.separatesTeams else { return true }
        if let team = owner.team, let task = context.taskOwnership { return task.team == team }
        return principal?.reaches(context.taskOwnership ?? state.ownership(ofIntegration: sourceID)) ?? false
    }
}

extension Delivery {
    fileprivate func owners(in state: ClusterState) -> DataOwners {
        let task = taskID.map {
            taskOwnership ?? state.task(id: $0)?.spec.ownership ?? Ownership(owner: callback?.user ?? "")
        }
        return DataOwners(integration: integrationID.map(state.ownership), task: task)
    }
}

extension Caller {
    /// The definition with the team that the request names, or else with the one that it has or gets by default.
    /// - Parameter old: nil for a new object.
    func settingTeam(
        in definition: JSONValue, from body: JSONValue, _ old: JSONValue?, _ state: ClusterState
    ) throws(AutomationError) -> JSONValue {
        if let field = body["team"], field != .null, !TeamName.isValid(field.stringValue ?? "") {
            throw .invalid("team", "must be null, or \(TeamName.expectation)")
        }
        do throws(TeamRefusal) {
            let team = try principal.team(
                requested: body["team"].map { $0.stringValue ?? "" },
                current: old.map { $0["team"]?.stringValue ?? "" }, in: state)
            return definition.merging(["team": team.isEmpty ? .null : .string(team)])
        } catch {
            throw error.isForbidden ? .forbidden(error.reason) : .invalid("team", error.reason)
        }
    }
}

extension Owner {
    mutating func adoptTeam(of definition: JSONValue, in state: ClusterState) throws(AutomationError) {
        guard let new = definition["team"]?.stringValue, new != team else { return }
        if let user = state.user(tenant: tenant, name: name)?.record.spec, !user.allTeams.contains(new),
            !user.roles.contains(Role.admin.rawValue)
        {
            throw .invalid("team", "the owner \(name) is not a member of the team \(new)")
        }
        team = new
    }
}

extension JSONValue {
    /// Whether a change leaves what a rule or schedule does as it is.
    var keepsOwner: Bool { members.allSatisfy { ["enabled", "team"].contains($0.name) } }

    /// The ownership of the task in a rule's context; nil for an inbound event.
    var taskOwnership: Ownership? {
        self["task"].map { Ownership(owner: $0["created_by"]?.stringValue ?? "", team: $0["team"]?.stringValue ?? "") }
    }
}

extension ClusterState {
    func task(id: String) -> TaskView? { TaskKey(tenant: tenant, id: id).flatMap { task($0) } }

    fileprivate func ownership(ofIntegration id: String) -> Ownership {
        Integration.registry.find(id, in: self)?.value.ownership ?? .unknown
    }
}
