import Testing

@testable import Automation

@Suite("Turns in the dispatcher")
struct DispatchTurnsTests {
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
}
