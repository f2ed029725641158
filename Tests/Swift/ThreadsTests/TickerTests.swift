import LoopbackServer
import Testing
import Threads

@Suite("ticker")
struct TickerTests {
    @Test("ticks are numbered, and none starts after the stop")
    func ticks() async throws {
        let ticks = Journal<UInt64>()
        let ticker = Ticker()
        let hasStarted = ticker.start("test-ticker") { number in
            ticks.add(number)
            return .after(milliseconds: 1)
        }
        try #require(hasStarted)
        #expect(await eventually { ticks.events.count >= 3 })
        ticker.stop()
        let count = UInt64(ticks.events.count)
        try await Task.sleep(for: .milliseconds(50))
        #expect(ticks.events == Array(0..<count))
    }

    @Test("an idle wait ends at a wake-up, also at one during the tick")
    func idleWait() async throws {
        let ticks = Journal<UInt64>()
        let ticker = Ticker()
        defer { ticker.stop() }
        let hasStarted = ticker.start("test-ticker") { number in
            if number == 0 { ticker.wake() }
            ticks.add(number)
            return .idle(milliseconds: 3_600_000)
        }
        try #require(hasStarted)
        #expect(await eventually { ticks.events == [0, 1] })
        ticker.wake()
        #expect(await eventually { ticks.events == [0, 1, 2] })
    }
}
