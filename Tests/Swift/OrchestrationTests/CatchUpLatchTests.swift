import Testing

@testable import Orchestration

@Suite("Readiness after a start")
struct CatchUpLatchTests {
    @Test("a node has caught up once it is within 64 entries, also if it lags again")
    func latches() {
        var latch = CatchUpLatch()
        let lags: [UInt64] = [9_000, 65, 64, 9_000]
        let results: [Bool] = lags.map { latch.observe(lag: $0) }
        #expect(results == [false, false, true, true])
    }
}
