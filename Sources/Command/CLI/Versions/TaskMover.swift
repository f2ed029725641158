import Egress
import JSON
import Node

/// Requests the move of single tasks to one version.
struct TaskMover: Sendable {
    enum Outcome: String, CaseIterable, Sendable {
        case moved, movable, unchanged, finished, refused, busy
    }

    struct Report: Sendable {
        let id: String
        let outcome: Outcome
        var failure: CommandFailure?
    }

    /// Longer than a node waits for a dry replay.
    private static let longestMove = Duration.seconds(60)

    let client: ClusterClient
    let version: String
    let step: String?
    let isForced: Bool
    let isDryRun: Bool
    /// Set when a whole version moves. A plan may also have steps in other queues, and on other versions.
    let queue: String?
    /// With a queue, nil selects the steps that have started without a version.
    let fromVersion: String?

    func move(_ id: String) async -> Report {
        let path = "/api/v1/tasks/\(id.percentEncoded)"
        var body: [String: JSONValue] = ["version": .string(version)]
        if let step { body["step"] = .string(step) }
        if let queue {
            body["queue"] = .string(queue)
            body["from_version"] = fromVersion.map(JSONValue.string) ?? .null
        }
        if isForced { body["force"] = .bool(true) }
        if isDryRun { body["dry_run"] = .bool(true) }
        do throws(CommandFailure) {
            let response = try await client.request(
                .post, "\(path)/move", body: JSONValue(members: body), patience: max(client.timeout, Self.longestMove))
            return report(id, from: response.body)
        } catch {
            if ["task_busy", "rate_limited", "overloaded"].contains(error.problem) {
                return Report(id: id, outcome: .busy, failure: error)
            }
            // A task of the version may have finished since it was listed.
            if queue != nil, error.problem == "wrong_state",
                let task = try? await client.request(.get, "\(path)/progress?consistency=strong").body,
                TaskFollowing.hasEnded(task)
            {
                return Report(id: id, outcome: .finished)
            }
            return Report(id: id, outcome: .refused, failure: error)
        }
    }

    private func report(_ id: String, from response: JSONValue) -> Report {
        if response["moved"]?.boolValue == true { return Report(id: id, outcome: .moved) }
        let steps = response["steps"]?.arrayValue ?? []
        if let step = steps.first(where: { $0["outcome"] == "diverged" || $0["outcome"] == "failed" }) {
            let message = step["message"]?.stringValue ?? "the dry replay \(TaskPrinting.plain(step["outcome"]))"
            return Report(id: id, outcome: .refused, failure: CommandFailure(code: .failed, message: message))
        }
        let wouldMove = isDryRun && steps.contains { $0["from_version"]?.stringValue != version }
        return Report(id: id, outcome: wouldMove ? .movable : .unchanged)
    }
}
