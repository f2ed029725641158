package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import SwiftProtobuf
import Telemetry
package import Workers

/// Lists the versions of a queue, and chooses those that get its new steps.
package struct DeploymentRoutes: RouteGroup, RequestHandler {
    private static let unknownQueue = Problem(.notFound, "no agent has this queue")
    private static let versionsInMetrics = 2_000

    package let context: APIContext
    private let presence: WorkerPresence

    package init(_ context: APIContext, presence: WorkerPresence) {
        self.context = context
        self.presence = presence
        register(in: context.registry)
    }

    package var schemas: [NamedSchema] { Schemas.deployments }

    package var routes: [Route] {
        let responses = [Route.Response(200, "The versions of the queue.", schema: "QueueVersions")]
        return [
            Route(
                method: .get, path: "/api/v1/queues/{queue}/versions", access: .needs(.readAgents),
                operation: "list_queue_versions", summary: "List the versions of a queue with their workers and steps.",
                responses: responses, handler: list),
            Route(
                method: .put, path: "/api/v1/queues/{queue}/deployment", access: .needs(.changeAgents),
                operation: "deploy_queue", summary: "Send the new steps of a queue, or a share of them, to a version.",
                headers: ["Idempotency-Key"], body: .json(schema: "QueueDeployment", isOptional: false),
                responses: responses, handler: deploy),
            Route(
                method: .delete, path: "/api/v1/queues/{queue}/deployment", access: .needs(.changeAgents),
                operation: "undeploy_queue", summary: "Let any worker claim the new steps of a queue again.",
                headers: ["Idempotency-Key"], responses: responses, handler: undeploy),
            Route(
                method: .post, path: "/api/v1/queues/{queue}/rollback", access: .needs(.changeAgents),
                operation: "rollback_queue", summary: "End the canary of a queue, or else deploy its previous version.",
                headers: ["Idempotency-Key"], body: .json(schema: "QueueRollback", isOptional: true),
                responses: responses, handler: rollBack),
        ]
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        await presence.waitUntilComplete()
        let state = try await newest()
        let versions = versions(of: try visibleQueue(call, in: state), call, in: state)
        guard !versions.entries.isEmpty || state.workerQueues(tenant: call.tenant).contains(versions.queue) else {
            throw Self.unknownQueue
        }
        return .json(versions.write)
    }

    private func deploy(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["version", "percent", "force"])
        fields.require("version")
        let version = fields.workerVersion() ?? ""
        let percent = UInt32(fields.integer("percent", 1...100) ?? 100)
        let isForced = fields.flag("force") ?? false
        try fields.check()
        return try await change(call, needsWorker: !isForced) { command, deployment throws(Problem) in
            guard percent == 100 || !deployment.current.isEmpty else {
                throw Problem(.wrongState, "a canary needs a current version for the other steps; deploy one first")
            }
            command.version = version
            command.percent = percent
        }
    }

    private func rollBack(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["force"])
        let isForced = fields.flag("force") ?? false
        try fields.check()
        return try await change(call, needsWorker: !isForced) { command, deployment throws(Problem) in
            guard !deployment.rollbackTarget.isEmpty else {
                throw Problem(.wrongState, "the queue has no canary and no previous version; deploy a version by name")
            }
            command.version = deployment.rollbackTarget
            command.isRollback = true
        }
    }

    private func undeploy(_ call: Call) async throws(Problem) -> Answer {
        try await change(call, needsWorker: false) { command, _ in command.version = "" }
    }

    private func change(
        _ call: Call, needsWorker: Bool, _ prepare: (inout QueueDeployed, QueueDeployment) throws(Problem) -> Void
    ) async throws(Problem) -> Answer {
        let state = try await newest()
        let queue = try visibleQueue(call, in: state)
        try state.require(version: ClusterState.workerVersionsSince, for: "a deployment")
        try QueueAccess(call.caller, in: state).requireControl(of: queue)
        guard state.workerQueues(tenant: call.tenant).contains(queue) else { throw Self.unknownQueue }
        var command = QueueDeployed()
        command.queue = queue
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        // The log recognizes a repeated request by its key. Should the key expire first, it rejects the missing percent.
        if state.knows(command.idempotency, tenant: call.tenant) { return try await commit(command, call) }
        command.percent = 100
        let deployment = state.queue(tenant: call.tenant, name: queue).deployment
        try prepare(&command, deployment)
        if needsWorker, !(await presence.findsWorker(of: queue, version: command.version, tenant: call.tenant)) {
            throw Problem(
                .wrongState, "there is no worker for \(queue) with version \(command.version); start one, or use force")
        }
        // An agent that the faulty version has added must not prevent its rollback.
        if needsWorker, ![deployment.current, deployment.previous].contains(command.version) {
            try requireAgents(of: queue, in: command.version, tenant: call.tenant)
        }
        return try await commit(command, call)
    }

    /// Refuses a version that would leave the new steps of an agent without the workers that they have now.
    private func requireAgents(of queue: String, in version: String, tenant: String) throws(Problem) {
        // Only a worker that asks for steps reports all of its agents.
        guard presence.serves(queue, version: version, tenant: tenant) else { return }
        let state = cluster.state
        let running = state.leasedJobs.filter { $0.task.key.tenant == tenant && $0.record.queue == queue }.map(\.record)
        let agents = state.agents(tenant: tenant).filter { $0.record.spec.queue == queue }.map(\.id)
        func isServed(_ agent: String, by version: String) -> Bool {
            presence.serves(queue, agent: agent, version: version, tenant: tenant)
                || running.contains { $0.agent == agent && (version.isEmpty || $0.lease.version == version) }
        }
        let missing = agents.filter { !isServed($0, by: version) && isServed($0, by: "") }
        guard !missing.isEmpty else { return }
        throw Problem(
            .wrongState,
            "the workers of \(queue) with version \(version) lack agents that its other workers have: "
                + "\(missing.joined(separator: ", ")); their new steps would wait, so add them, or use force")
    }

    private func commit(_ command: QueueDeployed, _ call: Call) async throws(Problem) -> Answer {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.queueDeployed(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        let state = cluster.state
        var answer = Answer.json(versions(of: command.queue, call, in: state).write)
        answer.headers[.amasIndex] = state.revision.position
        switch outcome {
        case .done, .task, .replayed, .batch: return answer
        case .rejected(.repeated): return repeated(answer)
        case .rejected(.unknownAgent): throw Self.unknownQueue
        case .rejected(.stale): throw Problem(.wrongState, "another request has changed the deployment; read it again")
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    private func visibleQueue(_ call: Call, in state: ClusterState) throws(Problem) -> String {
        let queue = call.parameters[0]
        guard QueueName.isValid(queue), QueueAccess(call.caller, in: state).shows(queue) else {
            throw Self.unknownQueue
        }
        return queue
    }

    private func versions(of queue: String, _ call: Call, in state: ClusterState) -> QueueVersions {
        QueueVersions(
            queue, tenant: call.tenant, in: state, workers: LiveWorker.all(of: call.tenant, in: state, presence))
    }

    // MARK: Metrics

    private func register(in registry: MetricsRegistry) {
        registry.gauges(
            "amas_queue_version_steps", help: "Unfinished steps of each queue and version: running, queued or waiting.",
            labels: ["queue", "version", .known("state", ["running", "queued", "waiting"])],
            maximumSeries: 3 * Self.versionsInMetrics,
            sampledBy: {
                namedVersions().flatMap { queue, entry in
                    [
                        ("running", entry.steps.running), ("queued", entry.steps.queued),
                        ("waiting", entry.steps.waiting),
                    ]
                    .map { MetricSample([queue, entry.version, $0], Double($1)) }
                }
            })
        registry.gauges(
            "amas_queue_version_workers",
            help: "Workers of each queue and version that has steps, workers or a deployment.",
            labels: ["queue", "version"], maximumSeries: Self.versionsInMetrics,
            sampledBy: { namedVersions().map { MetricSample([$0, $1.version], Double($1.workers)) } })
    }

    private func namedVersions() -> [(queue: String, entry: QueueVersions.Entry)] {
        let state = cluster.state
        let tenant = Cluster.defaultTenant
        let workers = LiveWorker.all(of: tenant, in: state, presence)
        return state.workerQueues(tenant: tenant).flatMap { queue in
            QueueVersions(queue, tenant: tenant, in: state, workers: workers).entries.filter { !$0.version.isEmpty }
                .map { (queue: queue, entry: $0) }
        }
    }
}
