package import APICore
package import APISupport
import Access
import Cache
import ClusterState
package import Graph
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

/// Graph analytics: the list of queries, the queries, and the rebuild of Neo4j.
package struct GraphRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    private let service: GraphService?
    private let tasks: TaskReader
    private let cache: QueryCache

    package init(_ context: APIContext, service: GraphService?, tasks: TaskReader, cache: QueryCache) {
        self.context = context
        self.service = service
        self.tasks = tasks
        self.cache = cache
    }

    package var schemas: [NamedSchema] { Schemas.graph }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/analytics/graph", access: .needs(.readAnalytics),
                operation: "list_graph_queries",
                summary: "List the graph queries with their parameters, and get the status of Neo4j.",
                responses: [.init(200, "The queries and the status.", schema: "GraphQueries")], handler: list),
            Route(
                method: .get, path: "/api/v1/analytics/graph/{query}", access: .needs(.readAnalytics),
                operation: "read_graph",
                summary: "Run a graph query. A query that takes task_id also needs task:read.",
                query: GraphParameter.allCases.map { QueryParameter($0.rawValue, $0.description, $0.schema) },
                responses: [.init(200, "The result, as rows and as a graph.", schema: "GraphResult")], handler: read),
            Route(
                method: .post, path: "/api/v1/cluster/graph/rebuild", access: .needs(.changeCluster),
                operation: "rebuild_graph",
                summary: "Rebuild the graph in Neo4j. PostgreSQL responds to graph queries meanwhile.",
                body: .json(schema: "Nothing", isOptional: true),
                responses: [
                    .init(202, "The leader will rebuild the graph.", schema: "Status"),
                    .init(409, "Neo4j is not configured, or has another cluster's graph.", schema: "Problem"),
                ], handler: rebuild),
        ]
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let status = service?.status ?? .disabled
        let queries = GraphQuery.allCases.filter { !$0.showsTasks || call.caller.may(.readTasks) }
        let document: JSONValue = [
            "neo4j": [
                "state": .string(status.state.rawValue), "detail": status.detail.map(JSONValue.string) ?? .null,
                "lag_seconds": .number(status.lagSeconds),
            ],
            "queries": .array(queries.map(\.json)),
        ]
        return .json(document.written())
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        guard let query = GraphQuery(rawValue: call.parameters[0]) else {
            let names = GraphQuery.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem(.notFound, "no such graph query; the queries are \(names)")
        }
        guard !query.showsTasks || call.caller.may(.readTasks) else {
            throw Problem(.forbidden, "\(query.rawValue) shows tasks, which needs the permission task:read")
        }
        var request = try GraphRequest(query, call, now: clock())
        for id in [GraphParameter.taskID, .otherTaskID].compactMap({ call.query[$0.rawValue] }) {
            try await requirePolicy(allowsReading: id, call)
        }
        request.hiddenCreators = try await HistoryReader(context: context, history: cache.history).hiddenCreators(call)
        request.scope = call.caller.scope
        return try await cache.answer(.graph, key: request.identity, call) { [request] () async throws(Problem) in
            QueryCache.Response(body: try await body(for: request))
        }
    }

    /// The response depends only on the request and on the stored tasks.
    private func body(for request: GraphRequest) async throws(Problem) -> [UInt8] {
        try await withService { (service, cluster) async throws(GraphError) in
            try await service.response(to: request, of: cluster)
        }
    }

    /// A task that the query names must pass the same check as when it is read by itself.
    private func requirePolicy(allowsReading id: String, _ call: Call) async throws(Problem) {
        guard policy != nil, let key = TaskKey(tenant: call.caller.tenant, id: id) else { return }
        let ownership = try await tasks.ownership(of: key)
        try await require(.readingTask(id, of: ownership, from: call.origin.address), call, missing: notFound)
    }

    private func rebuild(_ call: Call) async throws(Problem) -> Answer {
        _ = try BodyFields(of: call, known: [], limits)
        let status = service?.status ?? .disabled
        guard status.state != .disabled, status.state != .refused else {
            throw Problem(.wrongState, status.detail ?? "Neo4j is not configured: set neo4j.url")
        }
        try await withService { (service, cluster) async throws(GraphError) in
            try await service.requestRebuild(of: cluster)
        }
        var act = call.act("graph")
        act.resultCode = .done
        trail.note(act, tenant: call.tenant)
        return .json(status: 202) { $0.field("status", "rebuilding") }
    }

    private func withService<Value: Sendable>(
        _ body: @escaping @Sendable (GraphService, ClusterIdentity) async throws(GraphError) -> Value
    ) async throws(Problem) -> Value {
        guard let service, let identity = ClusterIdentity(cluster.state) else {
            throw Problem(.storeUnavailable, "graph analytics require PostgreSQL, which is not configured on this node")
        }
        // A task of its own leaves the event loop.
        return try await Task { () -> Result<Value, Problem> in
            do throws(GraphError) {
                return .success(try await body(service, identity))
            } catch {
                return .failure(Problem(error))
            }
        }.value.get()
    }
}

extension GraphRequest {
    fileprivate init(_ query: GraphQuery, _ call: Call, now: WallTime) throws(Problem) {
        try call.query.requireNames(query.parameters.map(\.rawValue))
        var values: [GraphParameter: Value] = [:]
        for parameter in query.parameters {
            let name = parameter.rawValue
            guard let text = call.query[name] else {
                if query.requiredParameters.contains(parameter) { throw .badRequest(name, "is required") }
                continue
            }
            switch parameter.kind {
            case .time: values[parameter] = try call.time(name).map(Value.time)
            case .integer(let range, _): values[parameter] = try call.number(name, in: range).map(Value.integer)
            case .text:
                guard (1...GraphParameter.textCharacters).contains(text.unicodeScalars.count) else {
                    throw .badRequest(name, "must have 1 to \(GraphParameter.textCharacters) characters")
                }
                values[parameter] = .text(text)
            case .word(let words):
                guard words.contains(text) else { throw .badRequest(name, "must be \(words.joined(separator: ", "))") }
                values[parameter] = .text(text)
            }
        }
        self.init(query, values, tenant: call.caller.tenant, now: now)
        guard window.from < window.to else { throw .badRequest("from", "must be earlier than to (default: now)") }
    }
}

extension Problem {
    fileprivate init(_ error: GraphError) {
        switch error {
        case .taskNotFound(let id):
            self.init(.notFound, "task \(id) does not exist, or has not been written to PostgreSQL yet")
        case .storage(.unavailable):
            self.init(.storeUnavailable, "graph analytics require PostgreSQL, which is unavailable or too slow")
        case .storage(let error): self.init(error)
        }
    }
}
