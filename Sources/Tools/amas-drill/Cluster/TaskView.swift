/// What a drill reads of a task in an answer.
struct TaskView: Decodable, Sendable {
    struct Execution: Decodable {
        var node: String?
    }

    struct Failure: Decodable {
        var reason: String?
    }

    var taskId: String
    var status: String
    var executionMetadata: Execution?
    var errorDetails: Failure?
}
