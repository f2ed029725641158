import JSON
import LoopbackClient
import Synchronization

/// Clients that give one idempotency key after the other to all nodes at once. A request that is not answered is
/// repeated at the next node.
final class RepeatedRequests: Sendable {
    /// What is the same in every answer to a key.
    struct Answer: Hashable, Sendable {
        /// 0: no node answered.
        var status = 0
        var location: String?
        var task: String?
    }

    private struct Seen {
        var answers: [String: Set<Answer>] = [:]
        var begun = 0
        var unanswered = 0
        var isStopped = false
    }

    private let cluster: ClusterProcesses
    private let seen = Mutex(Seen())

    init(_ cluster: ClusterProcesses) { self.cluster = cluster }

    /// The different answers to each key.
    var answers: [String: Set<Answer>] { seen.withLock { $0.answers } }
    var unanswered: Int { seen.withLock { $0.unanswered } }

    /// Lets clients run for the time of `body`; what they have begun is answered.
    func run(clients: Int, _ body: () async throws -> Void) async throws {
        let running = Task {
            await withTaskGroup(of: Void.self) { group in
                for _ in 0..<clients {
                    group.addTask { while let key = self.nextKey() { await self.askAll(key) } }
                }
            }
        }
        let result: Result<Void, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        seen.withLock { $0.isStopped = true }
        await running.value
        try result.get()
    }

    /// Asks every node again for every key.
    func repeatAll() async {
        for key in answers.keys { await askAll(key) }
    }

    private func nextKey() -> String? {
        seen.withLock { seen in
            guard !seen.isStopped else { return nil }
            seen.begun += 1
            return "everywhere-\(seen.begun)"
        }
    }

    private func askAll(_ key: String) async {
        await withTaskGroup(of: Void.self) { group in
            for place in cluster.ports.indices { group.addTask { await self.ask(key, from: place) } }
        }
    }

    private func ask(_ key: String, from first: Int) async {
        var answer = Answer()
        for attempt in 0..<600 {
            let port = cluster.ports[(first + attempt) % cluster.ports.count]
            let reply = try? await cluster.request(
                port, "POST", "/api/v1/tasks", ["Idempotency-Key": key], body: Load.held(1))
            if let reply, reply.status != 503 {
                answer = Answer(
                    status: reply.status, location: reply.headers["location"],
                    task: reply.json["task_id"]?.stringValue)
                break
            }
            seen.withLock { $0.unanswered += 1 }
            try? await Task.sleep(for: .milliseconds(50))
        }
        seen.withLock { _ = $0.answers[key, default: []].insert(answer) }
    }
}
