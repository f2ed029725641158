import APICore
import APISupport
import Access
import ClusterState
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

/// Finds the recorded tasks of an agent that the caller controls.
struct BacktestSelection: RequestHandler {
    struct Candidate {
        let id: String
        let ownership: Ownership
        /// The agent's completed steps.
        let steps: [UInt32]
    }

    private static let pageTasks = 200
    /// The search ends after this many of the agent's tasks.
    private static let scannedTasks = 20_000

    let work: WorkRoutes
    let agent: String
    let call: Call

    var context: APIContext { work.context }

    func candidates(_ tasks: BacktestRequest.Tasks) async throws(Problem) -> [Candidate] {
        switch tasks {
        case .named(let ids): try await named(ids)
        case .recent(let since, let limit): try await recent(since: since, limit: limit)
        }
    }

    private func named(_ ids: [String]) async throws(Problem) -> [Candidate] {
        var found: [Candidate] = []
        for id in ids {
            let missing = Problem(.notFound, "task \(id) not found")
            guard let key = TaskKey(tenant: call.tenant, id: id) else { throw missing }
            do throws(Problem) {
                found.append(candidate(try await work.tasks.document(key, cluster.state, isStrong: true)))
            } catch {
                throw error.code == .notFound ? missing : error
            }
            try await require(control(of: found[found.count - 1]), call, missing: missing)
        }
        let usable = Set(try await recorded(among: found).map(\.id))
        if let id = ids.first(where: { !usable.contains($0) }) {
            throw Problem(.wrongState, "\(id) is not a completed task of \(agent) with a record; \(remedy)")
        }
        return found
    }

    private func recent(since: WallTime, limit: Int) async throws(Problem) -> [Candidate] {
        var filter = TaskFilter(tenant: call.tenant)
        filter.agent = agent
        filter.status = .completed
        filter.createdAfter = since
        filter.scope = call.caller.scope
        var query = TaskListQuery(filter, limit: Self.pageTasks, detail: .summary)
        var found: [Candidate] = []
        for _ in 0..<Self.scannedTasks / Self.pageTasks {
            let page = try await page(query)
            let usable = try await recorded(among: page.candidates)
            let decisions = try await context.objects.decisions(on: usable.map(control), for: call.caller)
            found += zip(usable, decisions).filter { $1 == .allowed }.map(\.0)
            guard found.count < limit, let next = page.next else { break }
            query.start = .after(next)
        }
        guard !found.isEmpty else {
            throw Problem(.wrongState, "no completed task of \(agent) since \(since.rfc3339) has a record; \(remedy)")
        }
        return Array(found.prefix(limit))
    }

    private var remedy: String {
        "tasks are recorded if they start while the agent has record_days (amas agents change \(agent) --record-days 7)"
    }

    private func page(_ query: TaskListQuery) async throws(Problem) -> (candidates: [Candidate], next: TaskListCursor?)
    {
        let state = cluster.state
        guard let store = work.tasks.store else { return (liveCandidates(query.filter, in: state), nil) }
        do throws(StorageError) {
            let list = try await store.list(query, over: state)
            return (list.tasks.map(candidate), list.next)
        } catch {
            throw Problem(error)
        }
    }

    private func liveCandidates(_ filter: TaskFilter, in state: ClusterState) -> [Candidate] {
        let since = filter.createdAfter?.microsecondsSince1970 ?? 0
        let page = state.tasks(tenant: filter.tenant, limit: Self.scannedTasks) { task in
            task.record.recordDays > 0 && task.record.createdWall >= since
        }
        return page.tasks.map { task in
            let steps = state.steps(of: task.key).filter { $0.plan.agent == agent && $0.status == .completed }
            return Candidate(id: task.key.id, ownership: task.spec.ownership, steps: steps.map(\.ordinal))
        }
    }

    private func candidate(_ task: StoredTask) -> Candidate {
        let steps = task.currentExecutions.filter { $0.agent == agent && $0.status == .completed }.map(\.step)
        return Candidate(id: task.key.id, ownership: task.ownership, steps: task.status == .completed ? steps : [])
    }

    private func control(of task: Candidate) -> ObjectAuthorizer.Request {
        ObjectAuthorizer.Request(.executeTasks, on: task.id, of: task.ownership, in: call.policyContext)
    }

    private func recorded(among candidates: [Candidate]) async throws(Problem) -> [Candidate] {
        let state = cluster.state
        func live(_ id: String) -> TaskView? { TaskKey(tenant: call.tenant, id: id).flatMap { state.task($0) } }
        let evicted = candidates.map(\.id).filter { live($0) == nil }
        var stored: Set<String> = []
        if !evicted.isEmpty, let store = work.journal.store, let identity = ClusterIdentity(state) {
            do throws(StorageError) {
                stored = Set(try await store.tasksWithParts(among: evicted, tenant: call.tenant, in: identity))
            } catch {
                throw Problem(error)
            }
        }
        return candidates.filter { task in
            !task.steps.isEmpty && (stored.contains(task.id) || live(task.id)?.record.recordDays ?? 0 > 0)
        }
    }
}
