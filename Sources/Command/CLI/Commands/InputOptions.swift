import ArgumentParser
import JSON

/// Options of `amas run` and `amas task submit`.
struct InputOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The stored credential for a private git or file URL (amas secrets).", valueName: "name"))
    var secret: String?
    @Option(help: ArgumentHelp("Report only findings that this earlier task does not have.", valueName: "task-id"))
    var baseline: String?

    /// For the body of `POST /api/v1/tasks`.
    var members: [String: JSONValue] {
        ["secret": secret, "baseline_task_id": baseline].compactMapValues { $0.map(JSONValue.string) }
    }
}
