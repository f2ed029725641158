package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

/// Reads the usage ledger.
package struct UsageRoutes: RouteGroup, RequestHandler {
    private static let mostGroups = 10_000
    private static let exportPageCalls = 2_000
    private static let csvType = "text/csv; charset=utf-8"
    /// The CSV exports' form of the field `complete`.
    private static let completeHeader = HTTPField.Name.known("X-Amas-Complete")

    package let context: APIContext
    let database: HistoryReader

    package init(_ context: APIContext, database: HistoryReader) {
        self.context = context
        self.database = database
    }

    package var routes: [Route] {
        let range = [
            QueryParameter("from", "Only calls that ended at or after this time.", Schemas.time),
            QueryParameter("to", "Only calls that ended before this time.", Schemas.time),
        ]
        let filters =
            range + [.customerFilter] + QueryParameter.customerOwner
            + UsageAttribute.allCases.map {
                QueryParameter($0.rawValue, "Only calls with this \($0.rawValue).", Schemas.filled)
            }
        let grouping = QueryParameter(
            "group_by", "An attribute, or a period in UTC. Default: user.", Schemas.word(UsageGrouping.all.map(\.name)))
        let task = QueryParameter("task_id", "Only calls of this task.", Schemas.filled)
        let paging = [
            QueryParameter("limit", "Maximum number of calls per page.", PageRequest.limitSchema),
            QueryParameter("cursor", "The next_cursor of the previous page.", Schemas.position),
        ]
        return [
            Route(
                method: .get, path: "/api/v1/usage", access: .needs(.readAnalytics), operation: "read_usage",
                summary: "Sum up your and your teams' model calls. Administrators see all calls.",
                query: [grouping] + filters, responses: [.init(200, "The sums.", schema: "UsageReport")], handler: read),
            Route(
                method: .get, path: "/api/v1/usage/export", access: .needs(.readAnalytics), operation: "export_usage",
                summary: "Export the sums of model calls as CSV.", query: [grouping] + filters,
                responses: [.init(200, "A header line, and one line for each group.")], handler: export),
            Route(
                method: .get, path: "/api/v1/usage/calls", access: .needs(.readAnalytics),
                operation: "list_usage_calls",
                summary: "List your and your teams' model calls, the newest first. Administrators see all calls.",
                query: filters + [task] + paging, responses: [.init(200, "A page of calls.", schema: "UsageCallList")],
                handler: listCalls),
            Route(
                method: .get, path: "/api/v1/usage/calls/export", access: .needs(.readAnalytics),
                operation: "export_usage_calls", summary: "Export all selected model calls as CSV.",
                query: filters + [task], responses: [.init(200, "A header line, and one line for each call.")],
                handler: exportCalls),
        ]
    }

    package var exposedHeaders: [String] { [Self.completeHeader.rawName] }

    package var schemas: [NamedSchema] {
        let names = Dictionary(
            uniqueKeysWithValues: UsageGrouping.all.map { ($0.name, Schemas.nullable(Schemas.string)) })
        let report = [
            "group_by": Schemas.word(UsageGrouping.all.map(\.name)), "totals": Schemas.reference("UsageGroup"),
            "groups": Schemas.list(of: Schemas.reference("UsageGroup")), "complete": Schemas.boolean,
            "scope": Schemas.word(["all", "own"]),
        ]
        let page = [
            "calls": Schemas.list(of: Schemas.reference("UsageCall")), "next_cursor": Schemas.nullable(Schemas.string),
            "complete": Schemas.boolean,
        ]
        return [
            ("UsageGroup", Schemas.record(UsageTable.totals.properties, optional: names)),
            ("UsageReport", Schemas.record(report)),
            ("UsageCall", Schemas.record(UsageTable.calls.properties)),
            ("UsageCallList", Schemas.record(page)),
        ]
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let (grouping, total, groups, isComplete) = try await report(call)
        let table = UsageTable.groups(by: grouping)
        return .json { json in
            json.field("group_by", grouping.name)
            json.field("scope", call.caller.seesAllUsage ? "all" : "own")
            json.field("complete", isComplete)
            json.name("totals")
            UsageTable.totals.write(total, to: &json)
            json.name("groups")
            json.array(of: groups) { table.write($1, to: &$0) }
        }
    }

    private func export(_ call: Call) async throws(Problem) -> Answer {
        let (grouping, _, groups, isComplete) = try await report(call)
        let table = UsageTable.groups(by: grouping)
        var answer = Answer.text(table.csvHeader + table.csv(groups), type: Self.csvType)
        answer.headers[Self.completeHeader] = String(isComplete)
        return answer
    }

    private func listCalls(_ call: Call) async throws(Problem) -> Answer {
        let limit = try call.limit(limits)
        let cursor = try cursor(call)
        let query = try await query(call)
        let isComplete = try await hasAllCalls(query)
        let found = try await calls(query, call, before: cursor, limit: limit + 1)
        let last = found.count > limit ? found[limit - 1].position : nil
        let next = last.map { "\($0.ended.microsecondsSince1970).\($0.id)" }
        let table = UsageTable.calls
        var answer = Answer.json { json in
            json.name("calls")
            json.array(of: found.prefix(limit)) { table.write($1, to: &$0) }
            json.field("next_cursor", next)
            json.field("complete", isComplete)
        }
        answer.link(next: next, of: call)
        return answer
    }

    /// A failure after the first page aborts the response, so that a client cannot take a part for the whole.
    private func exportCalls(_ call: Call) async throws(Problem) -> Answer {
        let query = try await query(call)
        let isComplete = try await hasAllCalls(query)
        let first = try await calls(query, call, before: nil, limit: Self.exportPageCalls)
        var answer = Answer.stream(type: Self.csvType) { write in
            let table = UsageTable.calls
            try await write(Array(table.csvHeader.utf8))
            var page = first
            while let last = page.last {
                try await write(try await Problem.offLoop { [page] in Array(table.csv(page).utf8) })
                guard page.count == Self.exportPageCalls else { return }
                page = try await calls(query, call, before: last.position, limit: Self.exportPageCalls)
            }
        }
        answer.headers[Self.completeHeader] = String(isComplete)
        return answer
    }

    /// False if PostgreSQL has lost calls from the query's time range.
    private func hasAllCalls(_ query: UsageQuery) async throws(Problem) -> Bool {
        try await database.query("usage reports") { (history, _) async throws(StorageError) in
            try await history.usage.isComplete(query)
        }
    }

    private func report(
        _ call: Call
    ) async throws(Problem) -> (grouping: UsageGrouping, total: UsageGroup, groups: [UsageGroup], isComplete: Bool) {
        let name = call.query["group_by"] ?? UsageAttribute.user.rawValue
        guard let grouping = UsageGrouping.all.first(where: { $0.name == name }) else {
            throw .badRequest("group_by", "must be one of \(UsageGrouping.all.map(\.name).joined(separator: ", "))")
        }
        let query = try await query(call)
        let isComplete = try await hasAllCalls(query)
        let found = try await database.query("usage reports") { (history, cluster) async throws(StorageError) in
            try await history.usage.groups(query, by: grouping, limit: Self.mostGroups + 1, of: cluster)
        }
        guard found.groups.count <= Self.mostGroups else {
            throw .badRequest(
                "group_by", "gives more than \(Self.mostGroups) groups; add a filter or shorten the range")
        }
        return (grouping, found.total, found.groups, isComplete)
    }

    private func calls(
        _ query: UsageQuery, _ call: Call, before: UsageCall.Position?, limit: Int
    ) async throws(Problem) -> [UsageCall] {
        let task = try filter("task_id", call)
        return try await database.query("usage reports") { (history, cluster) async throws(StorageError) in
            try await history.usage.calls(query, task: task, before: before, limit: limit, of: cluster)
        }
    }

    private func query(_ call: Call) async throws(Problem) -> UsageQuery {
        var query = UsageQuery(tenant: call.tenant)
        query.from = try call.time("from")
        query.to = try call.time("to")
        if let from = query.from, let to = query.to, to < from { throw .badRequest("to", "must not be before from") }
        for attribute in UsageAttribute.allCases {
            if let value = try filter(attribute.rawValue, call) { query.filters.append((attribute, value)) }
        }
        guard cluster.state.keepsUsage else {
            throw Problem(
                .notReady,
                "the usage ledger needs state machine version \(ClusterState.usageSince), which starts once all nodes have been upgraded"
            )
        }
        if call.query["version"] != nil || call.query["group_by"] == "version", !cluster.state.supportsWorkerVersions {
            throw Problem(.notReady, "usage by version is available once all nodes have been upgraded")
        }
        if let label = try call.customerLabel() {
            try await requireCustomers()
            let state = cluster.state
            let owned = try call.customer(label).flatMap { state.ledgerDigest(of: $0, tenant: call.tenant) }
            guard let digest = owned ?? state.keyedDigest(ofLabel: label, tenant: call.tenant) else {
                throw Problem(.notReady, "this node has not applied the key for customers yet")
            }
            query.customer = digest
        }
        if !call.caller.seesAllUsage { query.scope = TeamScope(user: call.caller.name, teams: call.caller.teams) }
        query.hiddenUsers = try await database.hiddenCreators(call)
        return query
    }

    private func filter(_ name: String, _ call: Call) throws(Problem) -> String? {
        guard call.query[name] != "" else { throw .badRequest(name, "must not be empty") }
        return call.query[name]
    }

    private func cursor(_ call: Call) throws(Problem) -> UsageCall.Position? {
        guard let parts = call.query["cursor"]?.split(separator: ".", omittingEmptySubsequences: false) else {
            return nil
        }
        guard parts.count == 2, let time = Int64(digits: parts[0]), let id = Int64(digits: parts[1]) else {
            throw .badRequest("cursor", "is not a cursor returned by this API")
        }
        return UsageCall.Position(ended: WallTime(microsecondsSince1970: time), id: id)
    }
}
