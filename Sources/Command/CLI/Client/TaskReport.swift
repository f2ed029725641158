import Egress
import JSON
import Node

/// A task with what its document lacks: what it waits for, and the errors of its children.
struct TaskReport {
    private static let shownErrors = 5
    private static let errorCharacters = 200

    let task: JSONValue
    let client: ClusterClient

    private var id: String { TaskPrinting.plain(task["task_id"]) }

    func print(_ format: OutputFormat) async {
        guard format == .table else { return TaskPrinting.printJSON(task) }
        let approvals = AwaitedApprovals(client: client, taskID: id)
        let progress = task["completed_at"]?.stringValue == nil ? await approvals.progress() : nil
        var members = task.objectValue ?? [:]
        members["waiting"] = progress?["waiting"]
        TaskPrinting.print(JSONValue(members: members), format)
        await printFailedChildren()
        for sentence in approvals.sentences(in: progress) { Terminal.output("\n\(sentence)") }
    }

    func printFailedChildren() async {
        guard task["execution_metadata"]?["children"]?.integerValue ?? 0 > 0 else { return }
        let path = "/api/v1/error-groups?limit=\(Self.shownErrors)&parent_id=\(id.percentEncoded)"
        let errors: JSONValue
        do throws(CommandFailure) {
            errors = try await client.request(.get, path).body
        } catch {
            return Terminal.error("cannot read the errors of its children: \(error.message)")
        }
        guard let count = errors["failed_tasks"]?.integerValue, count > 0 else { return }
        let rows = (errors["groups"]?.arrayValue ?? []).map { group -> [String] in
            let error = TaskPrinting.words(ofFailure: group).prefix(Self.errorCharacters)
            return ["  \(TaskPrinting.plain(group["count"]))", String(error)]
        }
        let bound = errors["partial"] == true || errors["truncated"] == true ? "At least " : ""
        Terminal.output("\n\(bound)\(count) of its children failed (amas task errors --parent \(id)):")
        Terminal.output(Terminal.table(rows))
    }
}
