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
        var permits: [FairSemaphore.Permit] = []
        var hasEnded: Bool = false
    }

    private let pool: FairSemaphore
    private let owner: String
    private let state: Mutex<State> = Mutex(State())

    public init(in pool: FairSemaphore, for owner: String) {
        self.pool = pool
        self.owner = owner
    }

    /// False if the memory did not become free in time.
    ///
    /// Only a request's first large value counts. Requests that waited while they held memory would block each other.
    public func reserve(_ bytes: Int) async -> Bool {
        guard bytes > Self.smallBytes, state.withLock({ $0.permits.isEmpty }) else { return true }
        let acquisition = Task { try? await pool.acquire(bytes, for: owner) }
        let timeout = Task {
            try? await Task.sleep(for: Self.longestWait)
            acquisition.cancel()
        }
        defer { timeout.cancel() }
        guard let permit = await acquisition.value else { return false }
        let hasEnded = state.withLock { state in
            state.permits.append(permit)
            return state.hasEnded
        }
        // A task that the request has started can outlive it.
        if hasEnded { end() }
        return true
    }

    /// Call it once the response is written.
    public func end() {
        let permits = state.withLock { state in
            defer { state = State(hasEnded: true) }
            return state.permits
        }
        permits.forEach(pool.release)
    }
}
