import Egress
import FoundationEssentials
import JSON
import Node

/// Follows a task to its end: its events over a WebSocket, on the next endpoint when one fails, and then the task itself.
struct TaskFollowing {
    let client: ClusterClient
    let taskID: String
    /// Shows events on the standard output, one line of JSON each, instead of notes on the standard error.
    var printsEvents = false
    /// False: only progress on a terminal is shown.
    var notesEvents = true

    /// An end that an event has told is waited for so long, wherever it is not known yet.
    private static let endPatience = Duration.seconds(10)
    private static let endPause = Duration.milliseconds(100)

    /// - Returns: the task as it ended.
    /// - Throws: `CommandFailure` with code 5 if it takes longer than the client's time-out.
    func run() async throws(CommandFailure) -> JSONValue {
        // Names what is wrong with the id or the key before anything else happens, and knows a task that has ended long ago.
        let first = try await client.request(.get, path).body
        if Self.hasEnded(first) { return first }
        let approvals = AwaitedApprovals(client: client, taskID: taskID)
        let following = EventFollowing(client: client, channel: "task:\(taskID)") {
            guard let task = try? await client.request(.get, path).body else { return nil }
            if !Self.hasEnded(task) { await approvals.look() }
            return task
        } show: { event in
            Terminal.progress("")
            if printsEvents { TaskPrinting.printJSON(event) } else if notesEvents { Self.note(event) }
            approvals.take(event)
        }
        let isInTime = await Patience.wait(client.timeout) { await following.run() }
        Terminal.progress("")
        let last = try await isInTime ? end() : client.request(.get, path).body
        if Self.hasEnded(last) { return last }
        let waiting = approvals.sentences(in: await approvals.progress())
        let status = last["status"]?.stringValue ?? "running"
        let lines = ["the task is still \(status); follow it with: amas task watch \(taskID)"] + waiting
        throw CommandFailure(code: .timeout, message: lines.joined(separator: "\n"))
    }

    private var path: String { "/api/v1/tasks/\(taskID.percentEncoded)" }

    /// The task as everybody has to see it from now on: the node that is asked may lag behind the one that told the last event.
    private func end() async throws(CommandFailure) -> JSONValue {
        let limit = ContinuousClock.now + Self.endPatience
        while true {
            let task = try await client.request(.get, "\(path)?consistency=strong").body
            if Self.hasEnded(task) || ContinuousClock.now >= limit { return task }
            try? await Task.sleep(for: Self.endPause)
        }
    }

    static func hasEnded(_ task: JSONValue) -> Bool {
        ["completed", "failed", "cancelled"].contains(task["status"]?.stringValue ?? "")
    }

    private static func note(_ event: JSONValue) {
        let words = [
            event["occurred_at"], event["event"], event["data"]?["step"], event["data"]?["agent"],
            event["data"]?["node"],
        ].map { TaskPrinting.plain($0) }
        Terminal.error(words.filter { !$0.isEmpty }.joined(separator: "  "))
    }
}
