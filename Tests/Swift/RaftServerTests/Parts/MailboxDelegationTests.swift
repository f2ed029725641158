import Synchronization
import Testing

@testable import RaftServer

/// Handles even numbers on any thread, and records who has handled what.
private final class Owner: MailboxDelegate, Sendable {
    struct State {
        var handled: [Int] = []
        var delegated = 0
        var turns = 0
        var deadline = MonotonicTime.now.adding(milliseconds: 600_000)
    }

    let mailbox = Mailbox<Int>()
    let state = Mutex(State())
    private let isRunning = Atomic(false)
    let overlaps = Atomic(0)

    func start() -> ServerThread {
        ServerThread(name: "owner") { [self] in
            while let numbers = mailbox.take(until: state.withLock({ $0.deadline }), delegate: self) {
                handle(numbers)
                state.withLock { state in
                    state.turns += 1
                    state.deadline = MonotonicTime.now.adding(milliseconds: 600_000)
                }
            }
        }
    }

    func canDelegate(_ number: Int) -> Bool { number.isMultiple(of: 2) }

    /// Zero asks for a turn of the owner in a millisecond.
    func handleDelegated(_ numbers: [Int]) -> MonotonicTime {
        handle(numbers)
        return state.withLock { state in
            state.delegated += numbers.count
            if numbers.contains(0) { state.deadline = MonotonicTime.now.adding(milliseconds: 1) }
            return state.deadline
        }
    }

    func finishDelegated() {}

    private func handle(_ numbers: [Int]) {
        if isRunning.exchange(true, ordering: .sequentiallyConsistent) { overlaps.add(1, ordering: .relaxed) }
        for number in numbers { state.withLock { $0.handled.append(number) } }
        isRunning.store(false, ordering: .sequentiallyConsistent)
    }
}

@Suite("A poster handles the events of a sleeping owner", .timeLimit(.minutes(3)))
struct MailboxDelegationTests {
    /// Posts until the owner was asleep, and returns the owner's turns before that post.
    private func delegate(_ number: Int, to owner: Owner) async throws -> Int {
        while true {
            let before = owner.state.withLock { $0 }
            owner.mailbox.postAndHandle(number)
            if owner.state.withLock({ $0.delegated }) > before.delegated { return before.turns }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    @Test("an earlier deadline wakes the owner")
    func deadline() async throws {
        let owner = Owner()
        let thread = owner.start()
        let turns = try await delegate(0, to: owner)
        while owner.state.withLock({ $0.turns }) == turns { try await Task.sleep(for: .milliseconds(5)) }
        owner.mailbox.close()
        thread.join()
        #expect(owner.state.withLock { $0.handled.allSatisfy { $0 == 0 } })
    }

    @Test("an event that cannot be delegated goes to the owner")
    func ownerOnly() async throws {
        let owner = Owner()
        let thread = owner.start()
        _ = try await delegate(2, to: owner)
        let delegated = owner.state.withLock { $0.delegated }
        owner.mailbox.postAndHandle(1)
        owner.mailbox.close()
        thread.join()
        #expect(owner.state.withLock { $0.delegated } == delegated)
        #expect(owner.state.withLock { $0.handled.last } == 1)
    }

    @Test("each poster's events are handled once, in order, and by one thread at a time")
    func exclusion() async throws {
        let owner = Owner()
        let thread = owner.start()
        _ = try await delegate(2, to: owner)
        let sequences = (1...4).map { poster in (0..<5_000).map { poster * 100_000 + 2 * $0 + ($0 % 97 == 0 ? 1 : 0) } }
        let posters = sequences.map { numbers in
            ServerThread(name: "poster") { for number in numbers { owner.mailbox.postAndHandle(number) } }
        }
        while owner.state.withLock({ $0.handled.count { $0 > 2 } }) < 20_000 {
            try await Task.sleep(for: .milliseconds(20))
        }
        for poster in posters { poster.join() }
        owner.mailbox.close()
        thread.join()
        let handled = owner.state.withLock { $0.handled }
        #expect((1...4).map { poster in handled.filter { $0 / 100_000 == poster } } == sequences)
        #expect(owner.overlaps.load(ordering: .relaxed) == 0)
    }
}
