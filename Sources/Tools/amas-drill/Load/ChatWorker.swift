import Foundation
import LoopbackClient

/// Runs the chats of `WaitingAgents`. It keeps nothing between attempts, so each result comes from a replay.
struct ChatWorker: Sendable {
    private struct Claim: Decodable {
        struct Job: Decodable {
            var lease: String
        }

        var jobs: [Job]
    }

    private struct Wait: Decodable {
        struct Outcome: Decodable {
            /// Nil after a timeout.
            var value: Int?
        }

        var ready: Bool
        var value: Outcome?
    }

    static let lastMessage = 0
    /// Only a wrong clock can make a wait time out.
    private static let timeoutSeconds = 300 * 86_400

    let client: RetryingClient
    let queue: String

    /// Runs until it is cancelled.
    func run() async throws {
        let claim = #"{"queues":["\#(queue)"],"worker":"drill","protocol":2,"lease_seconds":15}"#
        while true {
            let reply = try await client.send("POST", "work/claim", claim)
            if reply.status == 200 {
                for job in try JSON.decode(Claim.self, from: Data(reply.body)).jobs { try await attempt(job.lease) }
            } else {
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    private func attempt(_ lease: String) async throws {
        var messages: [Int] = []
        var completion = ""
        while completion.isEmpty {
            let name = "turn \(messages.count)"
            let conditions = #""name":"\#(name)","topics":["user"],"seconds":\#(Self.timeoutSeconds)"#
            let reply = try await client.send("POST", "work/wait", #"{"lease":"\#(lease)",\#(conditions)}"#)
            // The lease has ended, and the step is offered again.
            guard reply.status == 200 else { return }
            let wait = try JSON.decode(Wait.self, from: Data(reply.body))
            if !wait.ready {
                completion = #""wait":["\#(name)"]"#
            } else if let message = wait.value?.value, message != Self.lastMessage {
                messages.append(message)
            } else if wait.value?.value == nil {
                completion = #""error":{"message":"a wait has timed out","retry":false}"#
            } else {
                completion = #""result":\#(messages)"#
            }
        }
        try await client.send("POST", "work/complete", #"{"lease":"\#(lease)",\#(completion)}"#)
    }
}
