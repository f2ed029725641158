import Egress
import FoundationEssentials
import Synchronization

/// Clients that submit one task after the other, to the nodes in turn, and see whether each ends as it should.
final class SoakClients: Sendable {
    private struct Answer: Decodable {
        var task_id: String
        var status: String
    }

    private struct State {
        var submitted = 0
        var ended = 0
        /// Tasks that did not end as they should.
        var odd = 0
        var firstOdd = ""
        /// The cluster takes no new idempotency keys before.
        var keysFrom = ContinuousClock.now
        var isStopped = false
    }

    private static let count = 32
    /// From one task of a client to its next: all together submit two hundred a second, however quick the cluster is.
    private static let pace = Duration.milliseconds(160)
    /// Of a hundred tasks; a leader may change.
    private static let toleratedOddities = 1

    private let cluster: BenchedCluster
    private let run = UInt64.random(in: .min ... .max)
    private let state = Mutex(State())

    init(_ cluster: BenchedCluster) {
        self.cluster = cluster
    }

    var ended: Int { state.withLock { $0.ended } }

    /// Submits until `body` has returned.
    func submit<Value>(while body: () async throws -> Value) async throws -> Value {
        let all = Task {
            await withTaskGroup(of: Void.self) { group in
                for place in 0..<Self.count { group.addTask { await self.client(place) } }
            }
        }
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        state.withLock { $0.isStopped = true }
        await all.value
        return try result.get()
    }

    private func client(_ place: Int) async {
        // Not all at once.
        var due = ContinuousClock.now + Self.pace * place / Self.count
        while !state.withLock({ $0.isStopped }) {
            try? await Task.sleep(until: due)
            let number = next()
            await perform(SoakTask(number), number)
            due = max(due + Self.pace, ContinuousClock.now - Self.pace)
        }
    }

    /// Makes so many dead letters as quickly as the cluster takes them.
    func makeDeadLetters(_ letters: Int) async {
        await withTaskGroup(of: Void.self) { group in
            for place in 0..<Self.count {
                group.addTask {
                    for _ in stride(from: place, to: letters, by: Self.count) {
                        let number = self.next()
                        await self.perform(.late(number), number)
                    }
                }
            }
        }
    }

    private func next() -> Int {
        state.withLock { state in
            state.submitted += 1
            return state.submitted
        }
    }

    private func perform(_ task: SoakTask, _ number: Int) async {
        let oddity: String?
        do {
            oddity = try await self.oddity(of: task, number)
        } catch {
            oddity = "\(error)"
        }
        state.withLock { state in
            state.ended += 1
            guard let oddity else { return }
            if state.odd == 0 { state.firstOdd = "task \(number): \(oddity)" }
            state.odd += 1
        }
    }

    /// Submits the task and waits for its end. Returns what was not as it should be.
    private func oddity(of task: SoakTask, _ number: Int) async throws -> String? {
        let node = cluster.nodes[number % cluster.nodes.count]
        let reply = try await submit(task, number, to: node)
        guard reply.status == 201 else { return "\(reply.status) \(String(decoding: reply.body, as: UTF8.self))" }
        let answer = try JSONDecoder().decode(Answer.self, from: Data(reply.body))
        switch task.end {
        case .completed: return answer.status == "completed" ? nil : answer.status
        case .failed, .late: return answer.status == "failed" ? nil : answer.status
        case .cancelled:
            let reply = try await cluster.request(.post, node, "/api/v1/tasks/\(answer.task_id)/cancel")
            return reply.status == 202 ? nil : "its cancellation returned \(reply.status)"
        }
    }

    /// Under an idempotency key while the cluster takes any; comes back when it is told to.
    private func submit(_ task: SoakTask, _ number: Int, to node: EgressURL) async throws -> EgressReply {
        let body = Array(try JSONEncoder().encode(task))
        var headers = [HTTPHeader("content-type", "application/json")]
        if task.end != .cancelled { headers.append(HTTPHeader("prefer", "wait=30")) }
        var key = state.withLock { $0.keysFrom <= .now } ? [HTTPHeader("idempotency-key", "\(run)-\(number)")] : []
        while true {
            let reply = try await cluster.request(.post, node, "/api/v1/tasks", headers: headers + key, body: body)
            guard reply.status == 503, !state.withLock({ $0.isStopped }) else { return reply }
            let pause = Duration.seconds(Int(reply.head.headers["retry-after"] ?? "") ?? 1)
            if key.isEmpty {
                try await Task.sleep(for: pause)
            } else {
                state.withLock { $0.keysFrom = .now + pause }
                key = []
            }
        }
    }

    /// - Throws: if more than a few tasks did not end as they should: then the memory of the nodes says little.
    func checkEnds() throws {
        let (ended, odd, first) = state.withLock { ($0.ended, $0.odd, $0.firstOdd) }
        if odd > 0 { Report.say("\(odd) of \(ended) tasks had an unexpected outcome; the first: \(first)") }
        guard odd * 100 <= ended * Self.toleratedOddities else {
            throw BenchmarkFailure(description: "too many tasks had an unexpected outcome")
        }
    }
}
