package import APICore
import Access
import ClusterState
import HTTPTypes
import JSON
import Logging
import Orchestration
package import Storage
import Telemetry

/// Groups failed tasks by their error.
package struct ErrorGroupRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    /// Nil if the node has no PostgreSQL.
    let store: TaskQueries?

    package init(_ context: APIContext, store: TaskQueries?) {
        self.context = context
        self.store = store
    }

    package var routes: [Route] {
        let limit = QueryParameter("limit", "Maximum number of groups.", PageRequest.limitSchema)
        return [
            Route(
                method: .get, path: "/api/v1/error-groups", access: .needs(.readTasks), operation: "list_error_groups",
                summary: "Group failed tasks by task type, reason and error message, largest group first.",
                query: TaskFilter.queryParameters + [limit, .consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "The largest groups.", schema: "ErrorGroupList")], handler: listErrorGroups)
        ]
    }

    package var schemas: [NamedSchema] { [("ErrorGroup", Self.groupSchema), ("ErrorGroupList", Self.listSchema)] }

    private func listErrorGroups(_ call: Call) async throws(Problem) -> Answer {
        var filter = TaskFilter(tenant: call.caller.tenant)
        filter.scope = call.caller.scope
        var reader = QueryParameterReader(query: call.query)
        filter.readParameters(from: &reader, in: cluster.state)
        guard reader.problems.isEmpty else { throw Problem(.badRequest, fields: reader.problems) }
        let limit = try call.limit(limits)
        let state = try await state(for: call)

        // Hidden users are left out of the query, so that their tasks do not use up its limits.
        let visibility = visibility(for: call)
        if let visibility { filter.hiddenCreators = try await hiddenCreators(visibility, call) }
        let (found, isPartial) = try await failures(filter, state)
        var samples = found.samples
        if let visibility {
            // A creator need not be a user of the cluster: an identity provider may vouch for it.
            let creators = Array(Set(samples.map(\.createdBy)))
            let hidden = Set(try await visibility.hidden(among: creators))
            samples.removeAll { hidden.contains($0.createdBy) }
        }

        let groups = ErrorGroup.groups(of: samples)
        let failedTasks = groups.reduce(UInt64(0)) { $0 + $1.count }
        var answer = Answer.json { json in
            json.name("groups")
            json.array(of: groups.prefix(limit)) { json, group in Self.write(group, to: &json) }
            json.field("total", groups.count)
            json.field("failed_tasks", failedTasks)
            json.field("truncated", found.isTruncated)
            json.field("partial", isPartial)
        }
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    private func failures(
        _ filter: TaskFilter, _ state: ClusterState
    ) async throws(Problem) -> (FailureSamples, isPartial: Bool) {
        guard let store else { return (FailureSamples(filter, of: state), false) }
        do throws(StorageError) {
            return (try await store.failures(filter, over: state), false)
        } catch {
            guard error.meansPartial else { throw Problem(error) }
            logger.debug("returning partial error groups", metadata: ["error": "\(error)"])
            return (FailureSamples(filter, of: state), true)
        }
    }

    private static func write(_ group: ErrorGroup, to json: inout JSONWriter) {
        json.object { json in
            json.field("id", group.key.id)
            json.field("task_type", group.key.taskType)
            json.field("reason", group.key.reason)
            json.field("pattern", group.key.pattern)
            json.field("message", group.message)
            json.field("count", group.count)
            json.field("last_failed_at", group.lastFailedAt.rfc3339)
            json.field("sample_task_ids", strings: group.sampleTaskIDs)
        }
    }

    private static let groupSchema = Schemas.record([
        "id": ["type": "string", "description": "The value for `error_group` in the task list."],
        "task_type": Schemas.string,
        "reason": Schemas.string,
        "pattern": ["type": "string", "description": "The first line of the message, with `#` for numbers and IDs."],
        "message": ["type": "string", "description": "The message of the task that failed last."],
        "count": Schemas.integer,
        "last_failed_at": Schemas.time,
        "sample_task_ids": Schemas.list(of: Schemas.string),
    ])

    private static let listSchema = Schemas.record([
        "groups": Schemas.list(of: Schemas.reference("ErrorGroup")),
        "total": ["type": "integer", "description": "The number of groups, including those beyond `limit`."],
        "failed_tasks": ["type": "integer", "description": "The number of tasks in all groups."],
        "truncated": ["type": "boolean", "description": "Too many tasks match to count all: narrow the filters."],
        "partial": ["type": "boolean", "description": "PostgreSQL is unavailable: only live tasks are counted."],
    ])
}
