import APICore
import APISupport
import Access
import Cache
import ClusterState
import HTTPTypes
import JSON
import Logging
import Storage
import Telemetry

extension AnalyticsRoutes {
    /// `GET /api/v1/analytics/tasks`: what the tasks come to that were created in a time.
    func readTaskFigures(_ call: Call) async throws(Problem) -> Answer {
        let query = try await database.restricting(FiguresQuery(call, now: clock(), limits), to: call)
        return try await queryCache.answer(.analytics, key: "tasks \(query.key)", call) { () async throws(Problem) in
            let series = try await database.query { (history, cluster) async throws(StorageError) in
                try await history.figures.tasks(query, of: cluster)
            }
            let body = JSONWriter.document { json in
                json.object { json in
                    query.write(to: &json)
                    series.write(to: &json, statuses: TaskStatus.allCases.map(\.name))
                }
            }
            return QueryCache.Response(body: body)
        }
    }

    /// `GET /api/v1/analytics/agents`: the same of the agents' runs that ended in a time.
    func readAgentFigures(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let query = try await database.restricting(FiguresQuery(call, now: clock(), limits), to: call)
        let paging = ["limit", "offset", "cursor"].map { call.query[$0] }
        return try await queryCache.answer(.analytics, key: "agents \(query.key) \(paging)", call) {
            () async throws(Problem) in
            let agents = try await database.query { (history, cluster) async throws(StorageError) in
                try await history.figures.agents(query, of: cluster)
            }
            let page = request.page(of: agents) { $0.agent }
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
            return QueryCache.Response(body: body, next: page.next)
        }
    }
}

extension FiguresQuery {
    init(_ call: Call, now: WallTime, _ limits: APILimits) throws(Problem) {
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
            + " \(hiddenCreators) \(scope.map { [$0.user] + $0.teams } ?? [])"
    }

    func write(to json: inout JSONWriter) {
        json.field("from", from.rfc3339)
        json.field("to", to.rfc3339)
        json.field("bucket", bucket.rawValue)
    }
}
