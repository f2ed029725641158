import APICore
import APISupport
import Access
import Automation
import ClusterState
import HTTPTypes
import Orchestration

extension AutomationRoutes.Request {
    /// Checks the object that the path names, for every route. The result names it by its ID, because another team's
    /// object could take its name before the handler runs.
    func authorized() async throws -> Self {
        guard let kind = AutomationObject.allCases.first(where: { call.template.contains("{\($0.rawValue)_id}") }),
            kind != .integration || id != DocumentName.tasks && id != "callback"
        else { return self }
        var request = self
        request.call.parameters[0] = try await require(kind, id)
        return request
    }

    /// Returns the object's ID.
    func require(_ kind: AutomationObject, _ reference: String) async throws -> String {
        let controlsSchedule = kind == .schedule && ![.get, .head].contains(call.head.method)
        guard controlsSchedule || context.objects.restricts(call.caller) else { return reference }
        let state = try await newest()
        try state.requireDocuments()
        let missing = Problem(AutomationError.notFound(kind.rawValue))
        guard let (id, owners) = Automation.find(kind, reference, in: state),
            owners.integration.map(call.caller.reaches) != false
        else { throw missing }
        guard let task = owners.task else { return id }
        try await require(.readingTask(of: task, from: call.origin.address), call, missing: missing)
        if controlsSchedule {
            // Each change decides whether the owner's task runs.
            let permission: Permission = task.owner == call.caller.name ? .createTasks : .executeTasks
            let request = ObjectAuthorizer.Request(permission, on: id, of: task, in: call.policyContext)
            try await require(request, call, named: kind.rawValue, missing: missing)
        }
        return id
    }

    func visible(_ ids: [String], owners: (String, ClusterState) -> DataOwners?) async throws(Problem) -> [String] {
        guard let visibility = visibility(for: call) else { return ids }
        let state = cluster.state
        let reached = ids.compactMap { id in owners(id, state).map { (id: id, owners: $0) } }
            .filter { $0.owners.integration.map(call.caller.reaches) != false }
        let readable = Set(try await visibility.shown(Array(Set(reached.compactMap(\.owners.task))), of: \.self))
        return reached.filter { $0.owners.task.map(readable.contains) != false }.map(\.id)
    }
}
