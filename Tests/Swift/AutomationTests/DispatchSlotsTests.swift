import Testing

@testable import Automation

@Suite("Dispatch slots")
struct DispatchSlotsTests {
    private let now = ContinuousClock.now

    @Test("failed documents take turns, and a new one starts beside them")
    func failures() {
        var slots = DispatchSlots(at: now)
        let policy = DispatchSlots.Policy(concurrency: 1)
        let turns: [Set<String>] = [["a"], ["a", "b"], ["b"], ["a"], ["b"], ["a"], ["b"]]
        var time = now
        for expected in turns {
            let started = slots.start(among: ["a", "b"], policy, at: time)
            #expect(started == expected)
            for id in started {
                slots.record(.failed, of: id, at: time)
                slots.release(id)
            }
            time += .seconds(1)
        }
        let started = slots.start(among: ["a", "b", "new"], policy, at: time)
        #expect(started == ["a", "new"])
    }

    @Test("slow documents are passed only if the policy allows it, and up to a limit", arguments: [true, false])
    func slowWork(isPassed: Bool) {
        var slots = DispatchSlots(at: now)
        let policy = DispatchSlots.Policy(concurrency: 16, passesSlowWork: isPassed)
        let due = (0..<1_000).map { String($0) }
        let counts = (0..<40).map { slots.start(among: due, policy, at: now + DispatchSlots.slowAfter * $0).count }
        #expect(counts.max() == 16)
        #expect(counts.reduce(0, +) == (isPassed ? DispatchSlots.maximumRunning : 16))
    }
}
