import LoopbackServer
import Testing
import Threads

@Suite("ticker")
struct TickerTests {
    @Test("ticks are numbered, and none starts after the stop")
    func ticks() async throws {
        let ticks = Journal<UInt64>()
        let ticker = Ticker()
        let hasStarted = ticker.start("test-ticker", intervalMilliseconds: 1) { ticks.add($0) }
        try #require(hasStarted)
        #expect(await eventually { ticks.events.count >= 3 })
        ticker.stop()
        let count = UInt64(ticks.events.count)
        try await Task.sleep(for: .milliseconds(50))
        #expect(ticks.events == Array(0..<count))
    }
}
