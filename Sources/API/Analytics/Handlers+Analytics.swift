import Access
import Cache
import ClusterState
import HTTPTypes
import JSON
import Logging
import Storage
import Telemetry

extension Handlers {
    /// `GET /api/v1/analytics/tasks`: what the tasks come to that were created in a time.
    func readTaskFigures(_ call: Call) async throws(Problem) -> Answer {
        let query = try FiguresQuery(call, now: clock(), limits)
        return try await cached(.analytics, key: "tasks \(query.key)", call) {
            (history, cluster) async throws(StorageError) in
            let series = try await history.figures.tasks(query, of: cluster)
            let body = JSONWriter.document { json in
                json.object { json in
                    query.write(to: &json)
                    series.write(to: &json, statuses: TaskStatus.allCases.map(\.name))
                }
            }
            return (body, nil)
        }
    }

    /// `GET /api/v1/analytics/agents`: the same of the agents' runs that ended in a time.
    func readAgentFigures(_ call: Call) async throws(Problem) -> Answer {
        let (query, request) = (try FiguresQuery(call, now: clock(), limits), try PageRequest(call, limits))
        let paging = ["limit", "offset", "cursor"].map { call.query[$0] }
        return try await cached(.analytics, key: "agents \(query.key) \(paging)", call) {
            (history, cluster) async throws(StorageError) in
            let page = request.page(of: try await history.figures.agents(query, of: cluster)) { $0.agent }
            let body = JSONWriter.document { json in
                json.object { json in
                    query.write(to: &json)
                    json.name("agents")
                    json.array(of: page.elements) { json, agent in
                        json.object { json in
                            json.field("agent_id", agent.agent)
                            agent.series.write(to: &json, statuses: RunFigures.executionStatuses)
                        }
                    }
                    page.writeEnd(to: &json)
                }
            }
            return (body, page.next)
        }
    }

    /// A response that depends only on `key` and on what PostgreSQL holds. It is computed once for each version of that.
    private func cached(
        _ kind: TieredCache.Kind, key: String, _ call: Call,
        _ compute: @escaping @Sendable (StoredHistory, ClusterIdentity) async throws(StorageError) -> (body: [UInt8], next: String?)
    ) async throws(Problem) -> Answer {
        // The next page's cursor, a byte that no text contains, and the body.
        let found = try await fromHistory { (history, cluster) async throws(StorageError) -> ([UInt8], TieredCache.Level) in
            @Sendable func load() async throws(StorageError) -> [UInt8] {
                let (body, next) = try await compute(history, cluster)
                return Array((next ?? "").utf8) + [0xFF] + body
            }
            guard let cache else { return (try await load(), .source) }
            let name = "\(version) \(try await history.figures.version(of: cluster)) \(key)"
            let found = try await cache.value(kind, key: name) { () async throws(StorageError) in
                TieredCache.Loaded(try await load())
            }
            return found ?? ([], .source)
        }
        let next = found.0.prefix { $0 != 0xFF }
        var answer = Answer.json(Array(found.0.dropFirst(next.count + 1)))
        answer.headers[.amasCache] = found.1.headerValue
        answer.link(next: next.isEmpty ? nil : String(decoding: next, as: UTF8.self), of: call)
        return answer
    }

    /// What an agent's last runs come to. Nil while PostgreSQL cannot be asked, which keeps nobody from reading the
    /// agent.
    func figures(ofAgent id: String, _ call: Call) async -> RunFigures? {
        let now = clock()
        var query = FiguresQuery(tenant: call.caller.tenant, from: now.daysBefore(limits.figuresDays), to: now)
        query.agent = id
        let (asked, newest) = (query, limits.figuresRuns)
        let agents = try? await fromHistory { (history, cluster) async throws(StorageError) in
            try await history.figures.agents(asked, newest: newest, of: cluster)
        }
        return agents.map { $0.first?.series.totals ?? RunFigures() }
    }

    /// For what only PostgreSQL can tell.
    func fromHistory<Value: Sendable>(
        _ feature: String = "analytics", _ read: (StoredHistory, ClusterIdentity) async throws(StorageError) -> Value
    ) async throws(Problem) -> Value {
        guard let history, let identity = ClusterIdentity(cluster.state) else {
            throw Problem(.storeUnavailable, "\(feature) require PostgreSQL, which is not configured on this node")
        }
        do throws(StorageError) {
            return try await read(history, identity)
        } catch {
            logger.debug("PostgreSQL query failed", metadata: ["error": "\(error)"])
            var problem = Problem(error)
            if case .unavailable = error { problem.detail = "\(feature) require PostgreSQL, which is unavailable" }
            throw problem
        }
    }
}

extension FiguresQuery {
    fileprivate init(_ call: Call, now: WallTime, _ limits: APILimits) throws(Problem) {
        // Requests of one minute share their range, and so their cached response.
        let minute = Bucket.minute.seconds * 1_000_000
        let to = try call.time("to") ?? WallTime(microsecondsSince1970: (now.microsecondsSince1970 / minute + 1) * minute)
        self.init(
            tenant: call.caller.tenant, from: try call.time("from") ?? to.daysBefore(limits.figuresDays), to: to)
        guard from < to else { throw .badRequest("from", "must be earlier than to (default: now)") }
        if let text = call.query["bucket"] {
            guard let bucket = Bucket(rawValue: text) else {
                throw .badRequest("bucket", "must be \(Bucket.allCases.map(\.rawValue).joined(separator: ", "))")
            }
            self.bucket = bucket
        }
        let seconds = (to.microsecondsSince1970 - from.microsecondsSince1970) / 1_000_000
        guard seconds / bucket.seconds <= limits.figuresBuckets else {
            throw .badRequest(
                "bucket", "the time range has more than \(limits.figuresBuckets) buckets; use a larger bucket")
        }
        (taskType, agent) = (call.query["task_type"], call.query["agent"])
    }

    fileprivate var key: String {
        "\(from.microsecondsSince1970) \(to.microsecondsSince1970) \([bucket.rawValue, tenant, taskType, agent])"
    }

    fileprivate func write(to json: inout JSONWriter) {
        json.field("from", from.rfc3339)
        json.field("to", to.rfc3339)
        json.field("bucket", bucket.rawValue)
    }
}

extension WallTime {
    fileprivate func daysBefore(_ days: Int64) -> WallTime {
        WallTime(microsecondsSince1970: microsecondsSince1970 - days * 86_400_000_000)
    }
}
