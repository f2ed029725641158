import Orchestration
import Testing

@Suite("The semaphore with turns", .timeLimit(.minutes(5)))
struct FairSemaphoreTests {
    /// Returns once the request waits.
    private func queue(_ weight: Int, for owner: String, at semaphore: FairSemaphore) async throws -> Task<
        FairSemaphore.Permit, any Error
    > {
        let before: Int = semaphore.usage.waiting
        let request = Task { try await semaphore.acquire(weight, for: owner) }
        while semaphore.usage.waiting == before { try await Task.sleep(for: .milliseconds(1)) }
        return request
    }

    @Test("an owner who has filled the queue neither keeps another out nor goes first")
    func turns() async throws {
        let semaphore = FairSemaphore(capacity: 10, waitingLimit: 1)
        let first = try await semaphore.acquire(99, for: "ann")
        let second = try await queue(10, for: "ann", at: semaphore)
        await #expect(throws: FairSemaphore.Refusal.queueFull) { try await semaphore.acquire(for: "ann") }
        let other = try await queue(3, for: "bob", at: semaphore)
        semaphore.release(first)
        try #require(semaphore.usage.held == 3)
        semaphore.release(try await other.value)
        semaphore.release(try await second.value)
        #expect(semaphore.usage.held == 0)
    }

    @Test("a light request waits behind a heavy one until that is cancelled")
    func cancellation() async throws {
        let semaphore = FairSemaphore(capacity: 10, waitingLimit: 4)
        _ = try await semaphore.acquire(5, for: "ann")
        let heavy = try await queue(10, for: "bob", at: semaphore)
        let light = try await queue(1, for: "cat", at: semaphore)
        heavy.cancel()
        await #expect(throws: FairSemaphore.Refusal.cancelled) { try await heavy.value }
        _ = try await light.value
        #expect(semaphore.usage.held == 6)
    }

    @Test("only an owner who holds little gets the reserve")
    func reserve() async throws {
        let semaphore = FairSemaphore(capacity: 10, reserve: 4, waitingLimit: 4)
        _ = try await semaphore.acquire(10, for: "ann")
        let more = try await queue(1, for: "ann", at: semaphore)
        semaphore.release(try await semaphore.acquire(2, for: "bob"))
        #expect(semaphore.usage.held == 10 && semaphore.usage.waiting == 1)
        more.cancel()
    }
}
