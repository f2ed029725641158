import Foundation
import LoopbackClient

/// Runs the chats of `WaitingAgents`. It keeps nothing between attempts, so each result comes from a replay.
struct ChatWorker: Sendable {
    private struct Claim: Decodable {
        struct Job: Decodable {
            var lease: String
            var taskId: String
            var hasCheckpoints: Bool
        }

        var jobs: [Job]
    }

    private struct Wait: Decodable {
        struct Outcome: Decodable {
            /// Nil after a timeout.
            var value: Int?
        }

        var ready: Bool?
        var value: Outcome?
    }

    /// The response to a flush that ends with a wait.
    private struct Flushed: Decodable {
        struct Result: Decodable {
            var status: Int
            var body: Wait
        }

        var results: [Result]
    }

    static let lastMessage = 0
    /// A history of this size is folded to disk while its chat waits.
    private static let historyBytes = 4 << 10
    /// Only a wrong clock can make a wait time out.
    private static let timeoutSeconds = 300 * 86_400

    let client: RetryingClient
    let queue: String

    /// Runs until it is cancelled.
    func run() async throws {
        let claim = #"{"queues":["\#(queue)"],"worker":"drill","protocol":3,"lease_seconds":10}"#
        while true {
            let reply = try await client.send("POST", "work/claim", claim, headers: ["Prefer": "wait=1"])
            if reply.status == 200 {
                for job in try JSON.decode(Claim.self, from: Data(reply.body)).jobs { try await attempt(job) }
            } else {
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    private func attempt(_ job: Claim.Job) async throws {
        let completion = try await outcome(of: job) ?? #""release":true"#
        try await client.send("POST", "work/complete", #"{"lease":"\#(job.lease)",\#(completion)}"#)
    }

    /// The fields of the completion. Nil if a call was refused, for example because the lease has ended.
    private func outcome(of job: Claim.Job) async throws -> String? {
        let lease = #""lease":"\#(job.lease)""#
        let history = "\"\(String(repeating: job.taskId, count: Self.historyBytes / job.taskId.count))\""
        var operations: [String] = []
        if job.hasCheckpoints {
            let reply = try await client.send("POST", "work/value", #"{\#(lease),"name":"history"}"#)
            if reply.status == 409 { return nil }
            guard reply.text == history else { return Self.failure("the history is lost or changed") }
        } else {
            operations.append(#"{"checkpoint":{\#(lease),"name":"history","value":\#(history)}}"#)
        }
        var messages: [Int] = []
        while true {
            let name = "turn \(messages.count)"
            let conditions = #""name":"\#(name)","topics":["user"],"seconds":\#(Self.timeoutSeconds)"#
            guard let wait = try await flush(operations + [#"{"wait":{\#(lease),\#(conditions)}}"#]) else { return nil }
            operations = []
            guard wait.ready == true else { return #""wait":["\#(name)"]"# }
            guard let message = wait.value?.value else { return Self.failure("a wait has timed out") }
            guard message != Self.lastMessage else { return #""result":\#(messages)"# }
            messages.append(message)
        }
    }

    private func flush(_ operations: [String]) async throws -> Wait? {
        let reply = try await client.send(
            "POST", "work/flush", #"{"operations":[\#(operations.joined(separator: ","))]}"#)
        guard reply.status == 200 else { return nil }
        let last = try JSON.decode(Flushed.self, from: Data(reply.body)).results.last
        return last?.status == 200 ? last?.body : nil
    }

    private static func failure(_ message: String) -> String { #""error":{"message":"\#(message)","retry":false}"# }
}
