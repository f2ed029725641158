import APICore
import Automation
import ClusterState
import Egress
import JSON

/// What runs under the authority of a user, or of one API key.
struct StartedWork: Sendable {
    static let schema = Schemas.record([
        "tasks": ["type": "integer", "description": "Unfinished tasks, including the held ones."],
        "held_tasks": ["type": "integer", "description": "Tasks that a revocation holds."],
        "leases": Schemas.integer,
        "secrets": Schemas.list(of: Schemas.string),
        "callbacks": Schemas.list(of: Schemas.string),
        "automation": Schemas.list(
            of: Schemas.record([
                "kind": Schemas.word(["schedule", "rule"]), "name": Schemas.string,
                "paused_reason": Schemas.nullable(Schemas.string),
            ])),
    ])

    private(set) var heldTasks: [TaskView] = []
    let automation: [OwnedAutomation]
    private var taskCount = 0
    private let leaseCount: Int
    private let secrets: [String]

    /// Reads every task, so it must not run on an event loop.
    init(of user: String, key: String?, tenant: String, in state: ClusterState) {
        func matches(_ grant: Grant) -> Bool {
            guard let key else { return grant.user == user || grant.startedBy == user }
            let holder = grant.startedBy.isEmpty ? grant.user : grant.startedBy
            return holder == user && state.currentKey(for: grant.apiKey, tenant: tenant) == key
        }
        automation = OwnedAutomation.all(in: state).filter { matches($0.grant) }
        leaseCount = state.leasedJobs.count { $0.task.key.tenant == tenant && matches($0.record.lease.grant) }
        secrets = state.secrets(tenant: tenant).filter { matches($0.record.grant) }.map(\.name)
        let tasks = state.tasks(tenant: tenant, limit: .max) { !$0.status.isTerminal && matches($0.grant) }.tasks
        taskCount = tasks.count
        heldTasks = tasks.reversed().filter { !$0.record.revocation.isEmpty }
    }

    var isEmpty: Bool { taskCount + leaseCount + secrets.count + automation.count == 0 }
    var paused: [OwnedAutomation] { automation.filter { $0.revocation != nil } }

    /// The receivers of the held work's callbacks. The rest of a URL may contain a secret.
    private var callbackOrigins: [String] {
        let urls = Set(heldTasks.map(\.spec.automation.callbackURL) + paused.compactMap(\.callbackURL))
        return Set(urls.compactMap { (try? EgressURL($0))?.endpoint.description }).sorted()
    }

    func write(to json: inout JSONWriter) {
        json.field("tasks", taskCount)
        json.field("held_tasks", heldTasks.count)
        json.field("leases", leaseCount)
        json.field("secrets", strings: secrets)
        json.field("callbacks", strings: callbackOrigins)
        json.name("automation")
        json.array(of: automation) { json, item in
            json.object { json in
                json.field("kind", item.kind.rawValue)
                json.field("name", item.name)
                json.field("paused_reason", item.revocation)
            }
        }
    }
}
