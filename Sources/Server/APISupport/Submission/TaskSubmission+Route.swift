package import APICore
import Access
import HTTPTypes

extension TaskSubmission {
    /// Stands for `POST /api/v1/tasks` when a task of a batch or a child is authorized. Its handler does nothing.
    package static let route = Route(
        method: .post, path: "/api/v1/tasks", access: .needs(.createTasks), operation: "create_task", summary: "",
        responses: [], handler: { _ in Answer(status: 204) })
}
