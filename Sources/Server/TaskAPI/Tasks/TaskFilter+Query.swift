import APICore
import APISupport
import ClusterState
import JSON
import Storage
import Telemetry
import Workers

/// Parses query parameters and collects their problems, so that one response reports all of them.
struct QueryParameterReader {
    let query: QueryItems
    var problems: [FieldProblem] = []

    mutating func read<Value>(_ name: String, _ message: String, _ parse: (String) -> Value?) -> Value? {
        guard let text = query[name] else { return nil }
        if let value = parse(text) { return value }
        problems.append(FieldProblem(name, message))
        return nil
    }
}

extension TaskFilter {
    /// The parameters that the task list and the error groups share.
    static let queryParameters: [QueryParameter] = [
        .init("task_type", "The task's type.", Schemas.string),
        .init("created_by", "User who created the task.", Schemas.string),
        .init("team", "The task's team.", Schemas.string),
        .customerFilter,
        .init("agent", "An agent in the task's plan.", Schemas.string),
        .init(
            "queue", "The queue of a worker step.", Schemas.text(matching: "^\(QueueName.pattern)$", example: "billing")
        ),
        .init("version", "The version to which a step is pinned.", Schemas.workerVersion),
        .init("priority", "The task's priority.", ["type": "integer", "minimum": 1, "maximum": 10]),
        .init("created_after", "Created at this time or later.", Schemas.time),
        .init("created_before", "Created before this time.", Schemas.time),
        .init("q", "Words in the title, the description or the tags.", Schemas.string),
        .init(
            "tag", "Only tasks with all of these tags, separated by commas.",
            Schemas.text(
                matching: "^\(TaskTags.pattern)(,\(TaskTags.pattern)){0,\(TaskTags.maximumCount - 1)}$",
                example: "customer:42")),
        .init(
            "id_prefix", "The start of the task's ID.", Schemas.text(matching: "^[0-9a-z_]{1,64}$", example: "task_01")),
        .init("parent_id", "Only the children of this task.", Schemas.string),
        .init("children", "False leaves out the tasks that another task has started.", Schemas.boolean),
        .init(
            "error", "Only failed tasks whose error message contains this text, in upper or lower case.",
            Schemas.text(1...ErrorSearch.maximumBytes)),
        .init(
            "error_group", "Only the failed tasks of this error group.",
            Schemas.text(matching: "^[0-9a-f]{16}$", example: "0123456789abcdef")),
        .init("failed_after", "Only tasks that failed at this time or later.", Schemas.time),
        .init("failed_before", "Only tasks that failed before this time.", Schemas.time),
    ]

    /// Sets the properties that `queryParameters` describes.
    mutating func readParameters(from reader: inout QueryParameterReader, in state: ClusterState) {
        let isTime = "must be an RFC 3339 time"
        taskType = reader.query["task_type"]
        createdBy = reader.query["created_by"]
        team = reader.query["team"]
        customer = reader.read("customer", Customer.expectation) { Customer.isValid(label: $0) ? $0 : nil }
        agent = reader.query["agent"]
        idPrefix = reader.read("id_prefix", "must be 1 to 64 characters of a-z, 0-9 and _") { text in
            let isValid = text.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "_") }
            return isValid && (1...64).contains(text.count) ? text : nil
        }
        parentID = reader.query["parent_id"]
        if reader.read("children", "must be true or false", { Bool($0) }) == false { isChild = false }
        let areTags = "must be 1 to \(TaskTags.maximumCount) tags separated by commas, each \(TaskTags.expectation)"
        let wanted = reader.read("tag", areTags) { text -> [String]? in
            let tags = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            return TaskTags.areValid(tags) ? tags : nil
        }
        tags = wanted ?? []
        let queue = reader.read("queue", "must be \(QueueName.expectation)") { QueueName.isValid($0) ? $0 : nil }
        let version = reader.read("version", "must be \(WorkerVersion.expectation)") {
            WorkerVersion.isValid($0) ? $0 : nil
        }
        worker = WorkerFilter(queue: queue, version: version, tenant: tenant, in: state)
        priority = reader.read("priority", "must be a whole number from 1 to 10") { text in
            UInt32(digits: text).flatMap { 1...10 ~= $0 ? $0 : nil }
        }
        createdAfter = reader.read("created_after", isTime) { WallTime(rfc3339: $0) }
        createdBefore = reader.read("created_before", isTime) { WallTime(rfc3339: $0) }
        text = reader.read("q", "must have 1 to 32 words") {
            SearchText($0).flatMap { $0.isEmpty ? nil : $0 }
        }
        failure.text = reader.read("error", "must have 1 to \(ErrorSearch.maximumBytes) bytes") { ErrorSearch($0) }
        failure.groupID = reader.read("error_group", "must be the ID of an error group: 16 hexadecimal digits") {
            ErrorGroupKey.isID($0) ? $0 : nil
        }
        failure.after = reader.read("failed_after", isTime) { WallTime(rfc3339: $0) }
        failure.before = reader.read("failed_before", isTime) { WallTime(rfc3339: $0) }
    }
}
