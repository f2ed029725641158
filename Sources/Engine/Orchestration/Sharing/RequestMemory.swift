import Synchronization

/// One request's part of the memory that a node spends on large bodies and on values from the file store.
public final class RequestMemory: Sendable {
    @TaskLocal public static var current: RequestMemory?

    /// The limit on requests in flight bounds what is smaller.
    public static let smallBytes: Int = 1 << 20
    public static let refusal: String = "this node is busy with large values (http.value_in_flight_megabytes)"
    /// Leaves most of a request's time limit to its transfer.
    private static let longestWait: Duration = .seconds(5)

    private struct State {
        var permits: [(FairSemaphore, FairSemaphore.Permit)] = []
        /// The wait for the right to overdraw, which the concurrent parts of a request share.
        var overdrawing: Task<Bool, Never>?
        var hasEnded: Bool = false
    }

    private let pool: FairSemaphore
    private let overdraft: FairSemaphore
    private let owner: String
    private let state: Mutex<State> = Mutex(State())

    /// - Parameter overdraft: has one permit for each request that may exceed the pool.
    public init(in pool: FairSemaphore, overdraft: FairSemaphore, for owner: String) {
        self.pool = pool
        self.overdraft = overdraft
        self.owner = owner
    }

    /// False if the memory did not become free in time.
    ///
    /// Requests that waited for the pool while they held part of it would block each other. So a request whose further
    /// value does not fit waits for the right to overdraw the pool, and the request that has this right never waits.
    public func reserve(_ bytes: Int) async -> Bool {
        guard bytes > Self.smallBytes else { return true }
        if state.withLock({ $0.permits.isEmpty }) { return await wait(for: bytes, at: pool) }
        if take(bytes, overdraws: false) { return true }
        let overdrawing: Task<Bool, Never> = state.withLock { state in
            let task: Task<Bool, Never> = state.overdrawing ?? Task { await self.wait(for: 1, at: self.overdraft) }
            state.overdrawing = task
            return task
        }
        return take(bytes, overdraws: await overdrawing.value)
    }

    /// Runs one part of a streamed response. What the part reserves is free again when it returns.
    public static func withPart(of request: RequestMemory?, _ body: () async throws -> Void) async rethrows {
        let part: RequestMemory? = request.map { RequestMemory(in: $0.pool, overdraft: $0.overdraft, for: $0.owner) }
        defer { part?.end() }
        try await $current.withValue(part) { try await body() }
    }

    /// Call it once the response is written.
    public func end() {
        let permits = state.withLock { state in
            defer { state = State(hasEnded: true) }
            return state.permits
        }
        for (semaphore, permit) in permits { semaphore.release(permit) }
    }

    private func take(_ bytes: Int, overdraws: Bool) -> Bool {
        guard let permit = pool.acquireAtOnce(bytes, for: owner, overdraws: overdraws) else { return false }
        keep(permit, of: pool)
        return true
    }

    private func wait(for weight: Int, at semaphore: FairSemaphore) async -> Bool {
        let acquisition = Task { try? await semaphore.acquire(weight, for: owner) }
        let timeout = Task {
            try? await Task.sleep(for: Self.longestWait)
            acquisition.cancel()
        }
        defer { timeout.cancel() }
        guard let permit = await acquisition.value else { return false }
        keep(permit, of: semaphore)
        return true
    }

    private func keep(_ permit: FairSemaphore.Permit, of semaphore: FairSemaphore) {
        let hasEnded = state.withLock { state in
            state.permits.append((semaphore, permit))
            return state.hasEnded
        }
        // A task that the request has started can outlive it.
        if hasEnded { end() }
    }
}
