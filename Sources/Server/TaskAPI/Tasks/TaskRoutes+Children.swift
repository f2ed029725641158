import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

extension TaskRoutes {
    var childrenRoute: Route {
        Route(
            method: .get, path: "/api/v1/tasks/{task_id}/children", access: .needs(.readTasks),
            operation: "list_children",
            summary: "List the tasks that a task has started, oldest first.",
            query: [
                .init("limit", "Maximum number of children per page.", PageRequest.limitSchema),
                .init("cursor", "The next_cursor of the previous page.", Schemas.filled),
            ],
            responses: [.init(200, "A page of children.", schema: "ChildList")], handler: listChildren)
    }

    /// A child has its parent's creator and team, so the same users can read it.
    private func listChildren(_ call: Call) async throws(Problem) -> Answer {
        var query = JournalQuery(limit: try call.limit(limits))
        query.kinds = [.child]
        query.after = try JournalRoutes.cursor(of: call)
        let key = try key(call)
        let state = try await newest()
        let parent = try await tasks.document(key, state, isStrong: true)
        return try await Problem.offLoop { [query] in
            let page = try await journal.page(query, of: key, derived: [], in: state, withContent: false)
            if !page.isComplete, page.entries.isEmpty, query.after == nil, parent.execution.children > 0 {
                throw Problem(.storeUnavailable, "the children of a finished task are listed from PostgreSQL")
            }
            var children: [StoredTask] = []
            for id in page.entries.compactMap({ JSONValue.read($0.fields)?["task_id"]?.stringValue }) {
                if let child = try await tasks.child(id, of: key, in: state) { children.append(child) }
            }
            let now = moment(in: state)
            var answer = Answer.json { json in
                json.name("children")
                json.array(of: children) { json, child in
                    json.object { json in
                        child.writeChildFields(to: &json)
                        child.execution.writeChildren(to: &json)
                        json.field("created_at", child.createdAt.rfc3339)
                        json.field("completed_at", child.completedAt?.rfc3339)
                        json.name("error_details")
                        if let failure = child.failure { failure.write(to: &json) } else { json.null() }
                        let view = state.task(child.key)
                        json.waiting(view.flatMap { WaitingReason($0, in: state, now: now, workers: workers) })
                    }
                }
                json.field("next_cursor", page.nextCursor)
            }
            answer.link(next: page.nextCursor, of: call)
            return answer
        }
    }
}
