import LoopbackServer
import Testing

@Suite("A task that is followed")
struct FollowedTaskTests {
    /// Watches a task at a server without WebSockets.
    /// - Parameters:
    ///   - statuses: what each read of the task finds, the last one again and again.
    ///   - strong: the same for strong reads.
    ///   - awaited: steps that wait for a person.
    private func watch(
        _ statuses: [String], strong: [String], awaited: [String] = [], timeout: Int = 20
    ) async throws -> Binary.Outcome {
        let (reads, strongReads) = (Journal<String>(), Journal<String>())
        let steps = awaited.map { #"{"id":"\#($0)","approval":{"state":"awaited"}}"# }.joined(separator: ",")
        let server = try LoopbackServer { connection, request in
            let path = request.target.split(separator: "?")[0]
            if path.hasSuffix("/progress") {
                try connection.respondAsAPI(200, #"{"steps":[\#(steps)]}"#)
                return .keep
            }
            guard path.hasSuffix("/t1") else {
                try connection.respond(404)
                return .close
            }
            let isStrong = request.target.hasSuffix("?consistency=strong")
            let (journal, all) = isStrong ? (strongReads, strong) : (reads, statuses)
            let status = all[min(journal.events.count, all.count - 1)]
            journal.add(status)
            try connection.respondAsAPI(200, #"{"task_id":"t1","status":"\#(status)"}"#)
            return .keep
        }
        defer { server.stop() }
        return try await Binary.run("task", "watch", "t1", "--url", server.url(""), "--timeout", "\(timeout)")
    }

    @Test("a node that lags behind the last event does not make a failure of a completed task")
    func lag() async throws {
        let outcome = try await watch(
            ["executing", "completed", "executing"], strong: ["executing", "completed"])
        #expect(outcome.code == 0, "\(outcome.error)")
        #expect(outcome.output.contains("completed"))
    }

    @Test("a step that waits for a person is named once, with the command, and again when time is up")
    func approval() async throws {
        let outcome = try await watch(
            ["executing"], strong: ["executing"], awaited: ["publish"], timeout: 4)
        #expect(outcome.code == 5)
        let sentence = "step publish is awaiting approval or rejection: amas task approve t1"
        let timeout = "error: the task is still executing; follow it with: amas task watch t1"
        #expect(outcome.error == "\(sentence)\n\(timeout)\n\(sentence)\n")
    }
}
