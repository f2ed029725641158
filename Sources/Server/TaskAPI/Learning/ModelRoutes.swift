package import APICore
import APISupport
import Access
package import AgentRuntime
import ClusterState
import HTTPTypes
import JSON
import Learning
package import Orchestration
import Raft
import RaftServer
package import Storage
import Synchronization
import Telemetry
import TextEncoding

/// The learned models: their accuracy, their forecast, and retraining.
package final class ModelRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    private let learner: Learner
    private let store: LearningStore?
    private let sizes: TargetSizes
    private let catalog: AgentCatalog
    private let isRetraining = Atomic(false)

    package init(
        _ context: APIContext, learner: Learner, store: LearningStore?, sizes: TargetSizes, catalog: AgentCatalog
    ) {
        self.context = context
        self.learner = learner
        self.store = store
        self.sizes = sizes
        self.catalog = catalog
    }

    package var schemas: [NamedSchema] { Schemas.learnedModels }

    package var routes: [Route] {
        let readers = Route.Access.needsOne(of: [.readAnalytics, .monitorSystem])
        let horizon = QueryParameter(
            "time_horizon", "Minutes to forecast. Default: \(ResourceForecast.defaultMinutes).",
            Schemas.whole(1...Forecast.longestHorizonMinutes))
        return [
            Route(
                method: .get, path: "/api/v1/predict/resources", access: readers, operation: "predict_resources",
                summary: "Forecast arrivals, slots, nodes, tokens and cost, with 80 % intervals.", query: [horizon],
                responses: [.init(200, "The forecast.", schema: "ResourceForecast")], handler: forecast),
            Route(
                method: .get, path: "/api/v1/models", access: readers, operation: "read_learned_models",
                summary: "Get each learned model's accuracy beside a baseline, and the agents' ratings for the caller.",
                responses: [.init(200, "The models of this node.", schema: "LearnedModels")], handler: read),
            Route(
                method: .post, path: "/api/v1/models/retrain", access: .needs(.changeAgents),
                operation: "retrain_models",
                summary: "Rebuild the models from the stored history.",
                body: .json(schema: "Nothing", isOptional: true),
                responses: [
                    .init(200, "The new models.", schema: "LearnedModels"),
                    .init(
                        409, "Another retraining is running, or not all nodes have been upgraded.", schema: "Problem"),
                ], handler: retrain),
        ]
    }

    private func forecast(_ call: Call) async throws(Problem) -> Answer {
        guard let minutes = call.query["time_horizon"].map({ Int(digits: $0) }) ?? ResourceForecast.defaultMinutes,
            (1...Forecast.longestHorizonMinutes).contains(minutes)
        else {
            throw .badRequest("time_horizon", "must be a number of minutes from 1 to \(Forecast.longestHorizonMinutes)")
        }
        let (learned, now) = (learner.current, UInt64(clamping: clock().microsecondsSince1970 / 1_000_000))
        let forecast = ResourceForecast(learned, cluster.state, now: now, horizonMinutes: minutes)
        return .json { json in
            json.field("time_horizon", minutes)
            json.field("arrivals", object: forecast.demand.arrivals.write)
            json.field("slots", object: forecast.demand.slots.write)
            json.field("nodes", object: forecast.nodes.write)
            json.field("tokens", object: forecast.demand.tokens.write)
            json.field("cost_usd", object: forecast.demand.costUSD.write)
            json.field("cost_note", "Only the model calls of tasks. It leaves out direct calls to /v1 and probes.")
            json.field("recommended_nodes", forecast.recommendedNodes)
            json.field("slots_per_node", forecast.slotsPerNode)
            json.field("pattern", forecast.demand.pattern.rawValue)
            json.field("history_hours", amount: forecast.demand.historyHours)
            json.field("model_version", learned.version)
        }
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        .json { learner.advance(to: cluster.state).write(to: &$0, for: call.caller, among: agents(for: call)) }
    }

    /// Nil if the caller may see the ratings of all agents.
    private func agents(for call: Call) -> KnownAgents? {
        call.caller.scope.map { KnownAgents(catalog, in: cluster.state, tenant: call.tenant, scope: $0) }
    }

    private func retrain(_ call: Call) async throws(Problem) -> Answer {
        _ = try BodyFields(of: call, known: [], limits)
        let busy = Problem(.wrongState, "the models are being retrained already")
        guard !isRetraining.exchange(true, ordering: .sequentiallyConsistent) else { throw busy }
        defer { isRetraining.store(false, ordering: .sequentiallyConsistent) }
        let retraining = try await retraining()
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await cluster.propose(
                .modelCheckpoint(retraining.checkpoint), tenant: call.caller.tenant, act: call.act("models"))
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw rejection == .stale ? busy : Problem(rejection) }
        return .json { json in
            learner.advance(to: cluster.state).write(to: &json, for: call.caller, among: agents(for: call))
            json.field("trained_on", retraining.examples)
        }
    }

    private func retraining() async throws(Problem) -> Retraining {
        let state = try await cluster.newest()
        try state.requireLearning()
        // A task of its own leaves the event loop.
        return try await Task { [learner, store, sizes] () -> Result<Retraining, Problem> in
            do throws(StorageError) {
                return .success(try await Retraining(state, current: learner.current, store: store, sizes: sizes))
            } catch {
                return .failure(Problem(error))
            }
        }.value.get()
    }
}

extension ClusterState {
    func requireLearning() throws(Problem) {
        guard machineVersion < Self.learningSince else { return }
        throw Problem(
            .wrongState,
            "learning needs state machine version \(Self.learningSince), which starts once all nodes have been upgraded"
        )
    }
}

extension Forecast.Interval {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("expected", amount: expected)
        json.field("low", amount: low)
        json.field("high", amount: high)
    }
}
