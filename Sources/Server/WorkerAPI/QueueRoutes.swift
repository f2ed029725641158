package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import Telemetry
package import Workers

/// Shows the worker queues and their workers.
package struct QueueRoutes: RouteGroup, RequestHandler {
    private static let shownJobs: Int = 20

    package let context: APIContext
    private let presence: WorkerPresence

    package init(_ context: APIContext, presence: WorkerPresence) {
        self.context = context
        self.presence = presence
        register(in: context.registry)
        registerBacklog(in: context.registry)
    }

    package var schemas: [NamedSchema] { Schemas.queues }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/queues", access: .needs(.readAgents), operation: "list_queues",
                summary: "List the worker queues with their agents, steps and workers.", query: PageRequest.parameters,
                responses: [.init(200, "A page of queues.", schema: "QueueList")], handler: listQueues),
            Route(
                method: .patch, path: "/api/v1/queues/{queue}", access: .needs(.changeAgents),
                operation: "change_queue",
                summary: "Limit how many steps of a queue start in a minute, over all its workers.",
                body: .json(schema: "QueueChange", isOptional: false), responses: [.init(204, "Changed.")],
                handler: change),
            Route(
                method: .get, path: "/api/v1/workers", access: .needs(.readAgents), operation: "list_workers",
                summary: "List the workers that are asking for steps or running them.", query: PageRequest.parameters,
                responses: [.init(200, "A page of workers.", schema: "WorkerList")], handler: listWorkers),
        ]
    }

    private func register(in registry: MetricsRegistry) {
        let tenant = Cluster.defaultTenant
        registry.gauges(
            "amas_queue_steps", help: "Steps in each worker queue: waiting, delayed after a failure, or running.",
            labels: ["queue", .known("state", ["waiting", "delayed", "running"])], maximumSeries: 1_500,
            sampledBy: {
                let state = cluster.state
                return state.workerQueues(tenant: tenant).flatMap { queue in
                    let counts = state.jobCounts(tenant: tenant, queue: queue)
                    return [("waiting", counts.waiting), ("delayed", counts.delayed), ("running", counts.running)]
                        .map { MetricSample([queue, $0], Double($1)) }
                }
            })
        registry.gauge(
            "amas_suspended_steps", help: "Steps that wait for a time, a message or children without a worker.",
            sampledBy: { Double(cluster.state.suspendedStepCount) })
        registry.gauges(
            "amas_queue_workers", help: "Workers that are asking for steps of each queue or running them.",
            labels: ["queue"],
            maximumSeries: 500,
            sampledBy: {
                let state = cluster.state
                let workers = workers(of: tenant, in: state)
                return state.workerQueues(tenant: tenant).map { queue in
                    MetricSample([queue], Double(workers.count { $0.queues.contains(queue) }))
                }
            })
    }

    private func registerBacklog(in registry: MetricsRegistry) {
        let tenant = Cluster.defaultTenant
        registry.gauges(
            "amas_queue_oldest_step_age_seconds",
            help: "Time that the oldest waiting step of each queue has waited for a worker; 0 if none waits.",
            unit: .seconds, labels: ["queue"], maximumSeries: 500,
            sampledBy: {
                let state = cluster.state
                return state.workerQueues(tenant: tenant).map { queue in
                    MetricSample([queue], Double(oldestWaitSeconds(of: queue, tenant: tenant, in: state) ?? 0))
                }
            })
        registry.gauges(
            "amas_queue_unclaimable_steps",
            help: "Waiting steps of each queue whose agent, version or protocol no connected worker has.",
            labels: ["queue"], maximumSeries: 500,
            sampledBy: {
                let state = cluster.state
                let filters = presence.filters(tenant: tenant, in: state)
                return state.workerQueues(tenant: tenant).map { queue in
                    let counts = state.unclaimableJobs(tenant: tenant, queue: queue, workers: filters[queue] ?? [])
                    return MetricSample([queue], Double(counts.values.reduce(0, +)))
                }
            })
    }

    private func oldestWaitSeconds(of queue: String, tenant: String, in state: ClusterState) -> Int? {
        guard let since = state.oldestJobWall(tenant: tenant, queue: queue) else { return nil }
        let now = UInt64(clamping: clock().microsecondsSince1970)
        return Int((now - min(now, since)) / 1_000_000)
    }

    private func workers(of tenant: String, in state: ClusterState) -> [LiveWorker] {
        LiveWorker.all(of: tenant, in: state, presence)
    }

    private func change(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["max_per_minute"])
        fields.require("max_per_minute")
        var command = QueueLimited()
        command.queue = call.parameters[0]
        command.perMinute = UInt32(
            fields.integer("max_per_minute", 0...Int64(Limits.version1.queueStepsPerMinute)) ?? 0)
        try fields.check()
        let state = try await newest()
        try state.require(version: ClusterState.teamsSince, for: "a queue's rate limit")
        let access = QueueAccess(call.caller, in: state)
        let missing = Problem(.notFound, "no agent has this queue")
        guard QueueName.isValid(command.queue), access.shows(command.queue) else { throw missing }
        try access.requireControl(of: command.queue)
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.queueLimited(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw rejection == .unknownAgent ? missing : refusal(rejection) }
        return nothing()
    }

    private func listQueues(_ call: Call) async throws(Problem) -> Answer {
        await presence.waitUntilComplete()
        let (request, state) = (try PageRequest(call, limits), try await cluster.newest())
        let workers = workers(of: call.tenant, in: state)
        let filters = presence.filters(tenant: call.tenant, in: state)
        let agents = state.agents(tenant: call.tenant).filter { $0.record.isUsable(in: call.caller.scope) }
        let names = Set(state.workerQueues(tenant: call.tenant) + workers.flatMap(\.queues)).filter(
            QueueAccess(call.caller, in: state).shows
        ).sorted()
        return request.page(of: names, id: \.self).answer("queues", from: state, to: call) { json, queue in
            let counts = state.jobCounts(tenant: call.tenant, queue: queue)
            let unclaimable = state.unclaimableJobs(tenant: call.tenant, queue: queue, workers: filters[queue] ?? [])
            json.object { json in
                json.field("name", queue)
                json.field("agents", strings: agents.filter { $0.record.spec.queue == queue }.map(\.id))
                json.field("waiting", counts.waiting)
                json.field("delayed", counts.delayed)
                json.field("running", counts.running)
                json.field("workers", workers.count { $0.queues.contains(queue) })
                json.field("max_per_minute", state.queue(tenant: call.tenant, name: queue).perMinute)
                let deployment = state.queue(tenant: call.tenant, name: queue).deployment
                json.field("current_version", version: deployment.current)
                json.canary(of: deployment)
                let next = state.firstJob(tenant: call.tenant, queue: queue)
                let since = next.map { WallTime(unsigned: state.offeredWall(of: $0.record)) }
                json.field("next_waiting_since", since?.rfc3339)
                json.field("oldest_waiting_seconds", oldestWaitSeconds(of: queue, tenant: call.tenant, in: state))
                json.field("unclaimable", unclaimable.values.reduce(0, +))
                json.field("unclaimable_agents", strings: agents.map(\.id).filter { unclaimable[$0] != nil })
            }
        }
    }

    private func listWorkers(_ call: Call) async throws(Problem) -> Answer {
        await presence.waitUntilComplete()
        let (request, state) = (try PageRequest(call, limits), try await cluster.newest())
        let access = QueueAccess(call.caller, in: state)
        var shown: [LiveWorker] = []
        for var worker in workers(of: call.tenant, in: state) {
            worker.queues = worker.queues.filter(access.shows)
            guard !worker.queues.isEmpty else { continue }
            worker.jobs = try await visibility(for: call)?.shown(worker.jobs, of: \.task.spec.ownership) ?? worker.jobs
            shown.append(worker)
        }
        let page = request.page(of: shown, id: \.id)
        return page.answer("workers", from: state, to: call) { json, worker in
            let oldest = worker.jobs.sorted { $0.record.lease.claimedWall < $1.record.lease.claimedWall }.prefix(
                Self.shownJobs)
            json.object { json in
                json.field("name", worker.name)
                json.field("version", version: worker.version)
                json.field("queues", strings: worker.queues.sorted())
                json.field("polling", worker.isPolling)
                json.field("running", worker.jobs.count)
                json.name("steps")
                json.array(of: call.caller.may(.readTasks) ? oldest : []) { json, job in
                    json.object { json in
                        json.field("task_id", job.task.key.id)
                        json.field("step", job.plan.id)
                        json.field("claimed_at", WallTime(unsigned: job.record.lease.claimedWall).rfc3339)
                    }
                }
            }
        }
    }
}
