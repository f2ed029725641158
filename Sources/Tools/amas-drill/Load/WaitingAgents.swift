import Foundation
import LoopbackClient
import Synchronization

/// Chats that wait for messages throughout a drill. Each must end with all its messages, once and in order.
final class WaitingAgents: Sendable {
    struct Chat: Sendable {
        let taskID: String
        /// The messages are the numbers from 1 to this.
        var sent = 0
        /// Nil unless the task has completed.
        var received: [Int]?
    }

    private static let messageInterval = Duration.milliseconds(100)

    private let client: RetryingClient
    private let queue: String
    private let chats = Mutex<[Chat]>([])
    private let isSending = Mutex(true)

    init(endpoint: Endpoint) {
        client = RetryingClient(endpoint: endpoint)
        queue = "drill_\(UInt32.random(in: 0 ... .max))"
    }

    func start(count: Int) async throws {
        guard count > 0 else { return }
        try await client.require("agents", #"{"name":"\#(queue)","queue":"\#(queue)"}"#)
        for number in 1...count {
            let reply = try await client.require("tasks", #"{"title":"chat \#(number)","task_type":"\#(queue)"}"#)
            let task = try JSON.decode(TaskView.self, from: Data(reply.body))
            chats.withLock { $0.append(Chat(taskID: task.taskId)) }
        }
    }

    /// Sends messages until `stopSending`, and then ends the chats.
    func run(recoveryLimit: Duration) async throws -> [Chat] {
        var chats = chats.withLock { $0 }
        guard !chats.isEmpty else { return [] }
        let worker = ChatWorker(client: client, queue: queue)
        let work = Task { try await worker.run() }
        defer { work.cancel() }
        var next = 0
        while isSending.withLock({ $0 }) {
            chats[next].sent += 1
            try await send(chats[next].sent, to: chats[next])
            next = (next + 1) % chats.count
            try await Task.sleep(for: Self.messageInterval)
        }
        for chat in chats { try await send(ChatWorker.lastMessage, to: chat) }
        for index in chats.indices {
            chats[index].received = try await result(of: chats[index], within: recoveryLimit)
        }
        try await client.send("DELETE", "agents/\(queue)")
        return chats
    }

    func stopSending() { isSending.withLock { $0 = false } }

    /// A chat that has ended early refuses it, which its result shows.
    private func send(_ message: Int, to chat: Chat) async throws {
        try await client.send("POST", "tasks/\(chat.taskID)/messages", #"{"topic":"user","value":\#(message)}"#)
    }

    private func result(of chat: Chat, within limit: Duration) async throws -> [Int]? {
        let path = "tasks/\(chat.taskID)"
        try await wait(for: "the chat \(chat.taskID) to end", within: limit) {
            let reply = try await client.send("GET", "\(path)?consistency=strong")
            let task = try? JSON.decode(TaskView.self, from: Data(reply.body))
            return task.map { ["completed", "failed", "cancelled"].contains($0.status) } ?? true
        }
        let reply = try await client.send("GET", "\(path)/data?consistency=strong")
        return try? JSON.decode([Int].self, from: Data(reply.body))
    }
}

extension WaitingAgents.Chat {
    var loss: String? {
        guard let received else { return "the chat \(taskID) has not completed" }
        var seen: Set<Int> = []
        let distinct = received.filter { seen.insert($0).inserted }
        return distinct == Array(1..<sent + 1) ? nil : "the chat \(taskID) got \(received) of \(sent) messages"
    }

    var duplication: String? {
        guard let received, Set(received).count < received.count else { return nil }
        return "the chat \(taskID) got a message twice: \(received)"
    }
}
