package import APICore
import APISupport
package import Access
package import Automation
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
package import Storage

/// Shows what a revocation affects, and lets an administrator decide about what it has stopped.
package struct StartedWorkRoutes: RouteGroup, RequestHandler {
    private static let keyBytes = 1...Limits.version1.credentialIDBytes

    package let context: APIContext
    let accounts: AccessControl
    let automation: Automation
    let intake: any TaskIntake
    let files: FileStore?

    package init(
        _ context: APIContext, accounts: AccessControl, automation: Automation, intake: any TaskIntake,
        files: FileStore?
    ) {
        self.context = context
        self.accounts = accounts
        self.automation = automation
        self.intake = intake
        self.files = files
    }

    package var routes: [Route] {
        let user = "/api/v1/users/{name}"
        let work = [Route.Response(200, "The work.", schema: "StartedWork")]
        let decided = [Route.Response(200, "How much was changed.", schema: "DecidedWork")]
        return [
            Route(
                method: .get, path: "/api/v1/held-work", access: .needs(.readUsers), operation: "list_held_work",
                summary: "List the users, including deleted ones, whose work a revocation holds.",
                query: PageRequest.parameters,
                responses: [.init(200, "A page of users.", schema: "HeldWorkList")], handler: listHeld),
            Route(
                method: .get, path: "/api/v1/auth/api-keys/{key_id}/work", access: .needs(.useAccount),
                traits: .confidential,
                operation: "read_key_work", summary: "Get what revoking one of your API keys would stop.",
                responses: work,
                handler: readOwn),
            Route(
                method: .get, path: "\(user)/work", access: .needs(.readUsers), operation: "read_user_work",
                summary: "Get what a user has started, and what of it is held. The user may have been deleted.",
                query: [QueryParameter("key_id", "Only what this API key has started.", Schemas.text(Self.keyBytes))],
                responses: work, handler: read),
            Route(
                method: .post, path: "\(user)/work/reassign", access: .needs(.changeUsers), operation: "reassign_work",
                summary: "Continue a user's held tasks, schedules and rules with the permissions of the user in `to`.",
                body: .json(schema: "WorkReassignment", isOptional: false), responses: decided, handler: reassign),
            Route(
                method: .post, path: "\(user)/work/cancel", access: .needs(.changeUsers), operation: "cancel_work",
                summary: "Cancel a user's held tasks, and delete the schedules and rules that a revocation has paused.",
                body: .json(schema: "WorkCancellation", isOptional: true), responses: decided, handler: cancel),
            Route(
                method: .delete, path: "\(user)/uploads", access: .needs(.changeUsers),
                operation: "delete_user_uploads",
                summary:
                    "Delete the uploads of a deleted user, except those that tasks, schedules or rules still need.",
                responses: [
                    .init(200, "How many were deleted and kept.", schema: "DeletedUploads"),
                    .init(409, "The user still exists.", schema: "Problem"),
                ], handler: deleteUploads),
        ]
    }

    package var schemas: [NamedSchema] {
        let key = Schemas.text(Self.keyBytes)
        let reassignment = [
            "to": Schemas.text(1...limits.userNameBytes), "key_id": key, "accept_callbacks": Schemas.boolean,
        ]
        return [
            (
                "HeldWorkList",
                Schemas.page(
                    "users",
                    of: Schemas.record([
                        "name": Schemas.string, "tasks": Schemas.integer, "automation": Schemas.integer,
                    ]))
            ),
            ("StartedWork", StartedWork.schema),
            ("WorkReassignment", Schemas.object(reassignment, required: ["to"], isClosed: true)),
            ("WorkCancellation", Schemas.object(["key_id": key], isClosed: true)),
            (
                "DecidedWork",
                Schemas.record([
                    "tasks": Schemas.integer, "schedules": Schemas.integer, "rules": Schemas.integer,
                    "skipped": Schemas.list(of: Schemas.string),
                ])
            ),
            ("DeletedUploads", Schemas.record(["deleted": Schemas.integer, "kept": Schemas.integer])),
        ]
    }

    private func listHeld(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await newest()
        return try await Problem.offLoop {
            let held = state.tasks(tenant: call.tenant, limit: state.revokedTaskCount) { !$0.record.revocation.isEmpty }
                .tasks
            let tasks = Dictionary(grouping: held, by: \.grant.user)
            let paused = Dictionary(
                grouping: OwnedAutomation.all(in: state).filter { $0.revocation != nil }, by: \.grant.user)
            let names = Set(tasks.keys).union(paused.keys).sorted()
            return request.page(of: names, id: \.self).answer("users", from: state, to: call) { json, name in
                json.object { json in
                    json.field("name", name)
                    json.field("tasks", tasks[name]?.count ?? 0)
                    json.field("automation", paused[name]?.count ?? 0)
                }
            }
        }
    }

    private func readOwn(_ call: Call) async throws(Problem) -> Answer {
        _ = try await newest()
        return .json(try await work(of: call.caller.name, key: call.parameters[0], call).write)
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let key = call.query["key_id"]
        if let key, !Self.keyBytes.contains(key.utf8.count) {
            throw .badRequest("key_id", "must be the ID of an API key")
        }
        return .json(try await work(of: user(call), key: key, call).write)
    }

    private func reassign(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["to", "key_id", "accept_callbacks"])
        let acceptsCallbacks = fields.flag("accept_callbacks") ?? false
        let name = fields.requiredText("to", 1...limits.userNameBytes)
        let key = fields.text("key_id", Self.keyBytes)
        try fields.check()
        let work = try await work(of: user(call), key: key, call)
        guard let successor = accounts.principal(named: name) else { throw .invalid("to", "is not an enabled user") }
        guard call.caller.holds(successor.roles) else {
            throw Problem(.forbidden, "user \(name) has permissions that you lack")
        }
        let needs =
            Set(work.heldTasks.map(\.spec.team)).map { ($0, RequiredRole.user) }
            + work.paused.map { ($0.team, $0.role) }
        for (team, role) in needs
        where cluster.state.revocation(of: Grant(user: name), tenant: call.tenant, needing: role, team: team) != nil {
            let membership = team.isEmpty ? "" : " and be a member of the team \(team)"
            throw .invalid("to", "must have at least the role \(role.rawValue)\(membership)")
        }
        if acceptsCallbacks, !work.heldTasks.isEmpty {
            try cluster.state.require(version: ClusterState.assigneesSince, for: "accepting the callbacks of tasks")
        }
        return try await decide(work, for: name, acceptsCallbacks: acceptsCallbacks, call)
    }

    private func cancel(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["key_id"])
        let key = fields.text("key_id", Self.keyBytes)
        try fields.check()
        return try await decide(work(of: user(call), key: key, call), for: nil, acceptsCallbacks: false, call)
    }

    /// Each part commits by itself. After a failure, the same request continues with what is still held.
    /// - Parameter successor: nil cancels.
    private func decide(_ work: StartedWork, for successor: String?, acceptsCallbacks: Bool, _ call: Call)
        async throws(Problem) -> Answer
    {
        var act = call.act("user/\(call.parameters[0])")
        if let successor { act.details = act.details.isEmpty ? "to \(successor)" : "to \(successor), \(act.details)" }
        if acceptsCallbacks { act.details += ", callbacks accepted" }
        var tasks: UInt64 = 0
        var skipped: Set<String> = []
        let ready = work.heldTasks.filter { task in
            guard let successor, let secret = unusableSecret(of: task, for: successor) else { return true }
            skipped.insert("tasks with the secret \(secret): store it again, and share it with \(successor)")
            return false
        }
        let batch = Limits.version1.movesPerEntry
        for start in stride(from: 0, to: ready.count, by: batch) {
            var command = HeldTasksDecided()
            command.taskIds = ready[start...].prefix(batch).map(\.key.id)
            command.user = successor ?? ""
            command.requestedBy = call.caller.name
            command.acceptsCallbacks = acceptsCallbacks
            let outcome: Outcome
            do throws(RequestError) {
                outcome = try await cluster.propose(.heldTasksDecided(command), tenant: call.tenant, act: act)
            } catch {
                throw Problem(write: error)
            }
            if case .rejected(let rejection) = outcome { throw refusal(rejection) }
            if case .done(let count) = outcome { tasks += count }
        }
        let caller = Caller(call.caller, act: act)
        var decided: [AutomationObject] = []
        for item in work.paused {
            if successor != nil, item.callbackURL != nil, !acceptsCallbacks,
                cluster.state.revocation(of: item.grant, tenant: call.tenant, needing: .user, team: item.team) != nil
            {
                skipped.insert("\(item.kind.rawValue) \(item.name): check its callback_url, and accept the callbacks")
                continue
            }
            do throws(Problem) {
                try await Problem.offLoop {
                    try await automation.decide(item, for: successor, by: caller, intake: intake)
                }
                decided.append(item.kind)
            } catch {
                guard error.code.status < 500 else { throw error }
                skipped.insert("\(item.kind.rawValue) \(item.name): \(AutomationError(error))")
            }
        }
        return .json { json in
            json.field("tasks", tasks)
            json.field("schedules", decided.count { $0 == .schedule })
            json.field("rules", decided.count { $0 == .rule })
            json.field("skipped", strings: skipped.sorted())
        }
    }

    /// Such a task would fail, so it stays held.
    private func unusableSecret(of task: TaskView, for user: String) -> String? {
        [task.spec.secret, task.spec.automation.callbackSecret].filter { !$0.isEmpty }.first { name in
            guard let secret = cluster.state.secret(tenant: task.key.tenant, name: name) else { return true }
            return !secret.isUsable(by: user) || cluster.state.revocation(of: secret, tenant: task.key.tenant) != nil
        }
    }

    private func deleteUploads(_ call: Call) async throws(Problem) -> Answer {
        let name = try await user(call)
        guard cluster.state.user(tenant: call.tenant, name: name) == nil else {
            throw Problem(.wrongState, "the user \(name) still exists; delete the user first")
        }
        let files = try cluster.state.require(files)
        return try await Problem.offLoop {
            let needed = cluster.state.uploadsInUse.union(cluster.state.uploadsOfAutomation)
            let uploads = try await files.uploads(tenant: call.tenant, owner: name)
            let unused = uploads.filter { !needed.contains($0.id) }
            for upload in unused {
                try await files.discard(upload.id)
                note(.done, "upload/\(upload.id)", call)
            }
            return Answer.json { json in
                json.field("deleted", unused.count)
                json.field("kept", uploads.count - unused.count)
            }
        }
    }

    /// The name in the path, if it is or was a user's.
    private func user(_ call: Call) async throws(Problem) -> String {
        let name = call.parameters[0]
        guard try await newest().userNames(tenant: call.tenant).contains(name) || accounts.principal(named: name) != nil
        else { throw refusal(.unknownUser) }
        return name
    }

    /// Waits until the last revocation has reached every task, so that none is missed.
    private func work(of user: String, key: String?, _ call: Call) async throws(Problem) -> StartedWork {
        let deadline = ContinuousClock.now + .seconds(limits.requestSeconds) / 2
        while cluster.state.isReviewing {
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: .milliseconds(50))) != nil else {
                throw Problem(.notReady, "a revocation is still being applied to the tasks")
            }
        }
        let work = try await Problem.offLoop { StartedWork(of: user, key: key, tenant: call.tenant, in: cluster.state) }
        if let key, work.isEmpty, cluster.state.credential(tenant: call.tenant, id: key)?.record.spec.owner != user {
            throw refusal(.unknownCredential)
        }
        return work
    }
}
