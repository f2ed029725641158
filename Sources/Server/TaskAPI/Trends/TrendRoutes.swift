package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

/// How the runs of agents change over time, and which agents have got worse.
package struct TrendRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    private let database: HistoryReader
    private let builtInAgents: [String]

    package init(_ context: APIContext, database: HistoryReader, builtInAgents: [String]) {
        self.context = context
        self.database = database
        self.builtInAgents = builtInAgents
    }

    package var schemas: [NamedSchema] { Schemas.trends }

    package var routes: [Route] {
        let tooOld = Route.Response(409, "Not all nodes have been upgraded.", schema: "Problem")
        return [
            Route(
                method: .get, path: "/api/v1/agents/{agent_id}/trends", access: .needs(.readAnalytics),
                operation: "read_agent_trends",
                summary: "An agent's runs, failures, duration, tokens, cost and scores over time.",
                query: [
                    .init("from", "Start, rounded down to a bucket. Default: 30 days before the end.", Schemas.time),
                    .init("to", "End, rounded up to a bucket. Default: now.", Schemas.time),
                    .init("bucket", "Bucket size, in UTC; at most 1,000 buckets. Default: day.", Schemas.trendBucket),
                    .init("split", "Return a series for each version, model or prompt.", Schemas.trendDimension),
                ], responses: [.init(200, "The trends.", schema: "AgentTrends"), tooOld], handler: readTrends),
            Route(
                method: .get, path: "/api/v1/analytics/regressions", access: .needs(.readAnalytics),
                operation: "read_regressions",
                summary: "The agents whose failures, cost or scores have clearly got worse, and since when.",
                query: [.init("agent", "Only this agent.", Schemas.string)],
                responses: [.init(200, "The current regressions.", schema: "Regressions"), tooOld],
                handler: readRegressions),
        ]
    }

    private func readTrends(_ call: Call) async throws(Problem) -> Answer {
        let agent = call.parameters[0]
        let split = call.query["split"].flatMap(TrendDimension.init(rawValue:))
        guard split != nil || call.query["split"] == nil else {
            throw .badRequest("split", "must be version, model or prompt")
        }
        guard Schemas.trendBuckets.contains(call.query["bucket"] ?? "day") else {
            throw .badRequest("bucket", "must be minute, hour or day")
        }
        var range = try FiguresQuery(call, now: clock(), limits)
        range.from = range.from.roundedDown(to: range.bucket)
        range.to = range.to.roundedUp(to: range.bucket)
        let state = try await newest()
        guard !(try await visibleAgents(only: agent, call, in: state)).isEmpty else { throw refusal(.unknownAgent) }
        let query = try await database.restricting(range, to: call)
        let cells = try await database.query("trends") { (history, cluster) async throws(StorageError) in
            try await history.trends.cells(of: agent, query, of: cluster)
        }
        let rollout = AgentRollout(of: agent, tenant: call.tenant, in: state)
        let document = TrendDocument(
            agent: agent, query: query, split: split, cells: cells, rollout: rollout,
            canary: try await canary(of: agent, rollout, query))
        return .json(document.write)
    }

    private func canary(of agent: String, _ rollout: AgentRollout, _ visible: FiguresQuery) async throws(Problem)
        -> TrendDocument.Canary?
    {
        guard !rollout.deployment.canary.isEmpty else { return nil }
        var query = visible
        // Runs are counted by whole minutes.
        query.from = (rollout.canarySince ?? visible.from).roundedDown(to: .minute)
        query.to = clock()
        let cells = try await database.query("trends") { [query] (history, cluster) async throws(StorageError) in
            try await history.trends.totals(of: agent, query, of: cluster)
        }
        return TrendDocument.Canary(since: query.from, cells: cells)
    }

    private func readRegressions(_ call: Call) async throws(Problem) -> Answer {
        let state = try await newest()
        let agents = try await visibleAgents(only: call.query["agent"], call, in: state)
        let now = clock()
        let query = try await database.restricting(FiguresQuery(tenant: call.tenant, from: now, to: now), to: call)
        let regressions = try await database.query("trends") { (history, cluster) async throws(StorageError) in
            try await history.trends.regressions(of: agents, query, in: state, of: cluster)
        }
        return .json { json in
            json.name("regressions")
            json.array(of: regressions) { json, regression in
                let rollout = AgentRollout(of: regression.agent, tenant: call.tenant, in: state)
                json.object { regression.write(to: &$0, rollout) }
            }
        }
    }

    private func visibleAgents(only wanted: String?, _ call: Call, in state: ClusterState) async throws(Problem)
        -> [String]
    {
        try state.require(version: ClusterState.trendsSince, for: "trends")
        let custom = state.agents(tenant: call.tenant).filter { $0.record.isUsable(in: call.caller.scope) }
        let agents = (builtInAgents + custom.map(\.id)).filter { wanted == nil || $0 == wanted }
        return try await readable(agents, by: .readAgents, call) { ($0, nil) }
    }
}
