import AgentRuntime
import Synchronization

/// A weighted semaphore at which owners take turns.
///
/// Lighter requests do not pass the request whose turn it is, except through the reserve, so a heavy one cannot starve.
public final class FairSemaphore: Sendable {
    public enum Refusal: Error, Equatable {
        case queueFull
        case cancelled
    }

    /// Must be passed to `release` exactly once.
    public struct Permit: Sendable {
        fileprivate let owner: String
        fileprivate let weight: Int
        fileprivate let isFromReserve: Bool
    }

    private struct Waiter {
        let id: UInt64
        let weight: Int
        let continuation: CheckedContinuation<Result<Permit, Refusal>, Never>
    }

    private struct State {
        var queue: FairQueue<Waiter> = FairQueue()
        var free: Int
        var freeReserve: Int

        func fitsReserve(_ weight: Int, of owner: String) -> Bool {
            queue.held(by: owner) + weight <= freeReserve - weight
        }

        mutating func grantNext() -> (Waiter, Permit)? {
            guard let first = queue.first() else { return nil }
            let fits: Bool = first.element.weight <= free
            let next = fits ? first : queue.first { fitsReserve($1.weight, of: $0) }
            guard let (owner, waiter) = next else { return nil }
            queue.start(owner, weight: waiter.weight)
            if fits { free -= waiter.weight } else { freeReserve -= waiter.weight }
            return (waiter, Permit(owner: owner, weight: waiter.weight, isFromReserve: !fits))
        }
    }

    private let state: Mutex<State>
    private let lastID: Atomic<UInt64> = Atomic(0)
    private let capacity: Int
    private let reserve: Int
    private let waitingLimit: Int

    /// - Parameters:
    ///   - capacity: the weight that one owner alone can hold.
    ///   - reserve: further weight, for owners who then hold no more than remains of it.
    ///   - waitingLimit: the requests that one owner alone can queue, at least one.
    public init(capacity: Int, reserve: Int = 0, waitingLimit: Int) {
        precondition(capacity > 0 && reserve >= 0 && waitingLimit > 0)
        self.capacity = capacity
        self.reserve = reserve
        self.waitingLimit = waitingLimit
        state = Mutex(State(free: capacity, freeReserve: reserve))
    }

    /// The weight in use, and the number of waiting requests.
    public var usage: (held: Int, waiting: Int) {
        state.withLock { (capacity - $0.free + reserve - $0.freeReserve, $0.queue.count) }
    }

    /// Waits for the owner's turn. A weight above the capacity counts as the capacity.
    public func acquire(_ weight: Int = 1, for owner: String) async throws(Refusal) -> Permit {
        let id: UInt64 = lastID.add(1, ordering: .relaxed).newValue
        let result: Result<Permit, Refusal> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let waiter = Waiter(id: id, weight: min(max(weight, 1), capacity), continuation: continuation)
                let refusal: Refusal? = change { state in
                    // A cancellation before this point has found no waiter to remove.
                    guard !Task.isCancelled else { return .cancelled }
                    guard state.queue.hasRoom(for: owner, limit: waitingLimit) else { return .queueFull }
                    state.queue.append(waiter, for: owner)
                    return nil
                }
                if let refusal { continuation.resume(returning: .failure(refusal)) }
            }
        } onCancel: {
            let waiter: Waiter? = state.withLock { $0.queue.remove(of: owner) { $0.id == id } }
            waiter?.continuation.resume(returning: .failure(.cancelled))
        }
        // A cancelled request may have held up others. The handler runs under a lock of its task, and must not resume them.
        if case .failure(.cancelled) = result { change { _ in } }
        return try result.get()
    }

    /// Takes more for an owner who must not wait, because it holds a permit already. Nil if the weight does not fit.
    /// - Parameter overdraws: takes it even then. Until it is released, others get only the reserve.
    func acquireAtOnce(_ weight: Int, for owner: String, overdraws: Bool) -> Permit? {
        state.withLock { state in
            let fits: Bool = weight <= state.free
            let isFromReserve: Bool = !fits && state.fitsReserve(weight, of: owner)
            guard fits || isFromReserve || overdraws else { return nil }
            state.queue.hold(weight, for: owner)
            if isFromReserve { state.freeReserve -= weight } else { state.free -= weight }
            return Permit(owner: owner, weight: weight, isFromReserve: isFromReserve)
        }
    }

    public func release(_ permit: Permit) {
        change { state in
            state.queue.finish(permit.owner, weight: permit.weight)
            if permit.isFromReserve { state.freeReserve += permit.weight } else { state.free += permit.weight }
        }
    }

    /// Runs `body` under the lock, and then resumes the requests that fit.
    private func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        var granted: [(Waiter, Permit)] = []
        let value: Value = state.withLock { state in
            let value: Value = body(&state)
            while let next = state.grantNext() { granted.append(next) }
            return value
        }
        for (waiter, permit) in granted { waiter.continuation.resume(returning: .success(permit)) }
        return value
    }
}
