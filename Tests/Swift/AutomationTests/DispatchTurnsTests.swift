import Testing

@testable import Automation

@Suite("Turns in the dispatcher")
struct DispatchTurnsTests {
    @Test("slow work keeps its slots while it waits for the log")
    func busyLog() {
        let now = ContinuousClock.now
        var slots = DispatchSlots(at: now)
        let policy = DispatchSlots.Policy(concurrency: 2, passesSlowWork: true)
        let due: [String] = ["a", "b", "c"]
        let first = slots.start(among: due, policy, at: now)
        slots.commits.add(2)
        let whileBusy = slots.start(among: due, policy, at: now + DispatchSlots.slowAfter)
        slots.commits.add(-1)
        let afterwards = slots.start(among: due, policy, at: now + DispatchSlots.slowAfter)
        #expect(first == ["a", "b"] && whileBusy.isEmpty && afterwards == ["c"])
    }

    @Test("owners take turns, and the documents of each keep their order")
    func turns() throws {
        let now = ContinuousClock.now
        var slots = DispatchSlots(at: now)
        var due: [String] = ["a1", "a2", "a3", "a4", "b1", "b2", "c1"]
        var order: [String] = []
        while !due.isEmpty {
            let started = slots.start(among: due, .init(concurrency: 1), at: now) { String(due[$0].prefix(1)) }
            let id: String = try #require(started.first)
            order.append(id)
            due.removeAll { $0 == id }
            slots.record(.now, of: id, at: now)
            slots.release(id)
        }
        #expect(order == ["a1", "b1", "c1", "a2", "b2", "a3", "a4"])
    }

    @Test("a failed document does not wait for the retries of all that another owner has")
    func retries() {
        let now = ContinuousClock.now
        var slots = DispatchSlots(at: now)
        let due: [String] = ["a1", "a2", "a3", "b1"]
        _ = slots.start(among: due, .init(concurrency: 4), at: now) { String(due[$0].prefix(1)) }
        for (position, id) in due.enumerated() {
            slots.record(.failed, of: id, at: now + .seconds(position))
            slots.release(id)
        }
        let started = slots.start(among: due, .init(concurrency: 2), at: now + .seconds(4))
        #expect(started == ["a1", "b1"])
    }
}
