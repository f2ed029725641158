import Testing

@testable import RaftServer

@Suite("Batching under load")
struct LoadBatchingTests {
    @Test(
        "proposals wait only while they are concurrent and the cores are busy",
        arguments: [(entries: 6, waiting: 30, true), (5, 30, false), (6, 20, false)])
    func rule(entries: Int, waiting: Int, isActive: Bool) {
        let start = MonotonicTime(microseconds: 1)
        var batching = LoadBatching()
        batching.wrote(entries: entries, at: start)
        batching.sample(at: start) { .init(running: 100, waiting: 100) }
        batching.sample(at: start.adding(milliseconds: 50)) { .init(running: 110, waiting: 100 + UInt64(waiting)) }
        #expect(batching.isActive(at: start.adding(milliseconds: 51)) == isActive)
        #expect(!batching.isActive(at: start.adding(milliseconds: 200)))
    }

    @Test(
        "less contention is enough to wait for the previous batch, but never for a single client",
        arguments: [(entries: 6, waiting: 6, true), (6, 5, false), (1, 30, false)])
    func previousBatch(entries: Int, waiting: Int, isBusy: Bool) {
        let start = MonotonicTime(microseconds: 1)
        var batching = LoadBatching()
        batching.wrote(entries: entries, at: start)
        batching.sample(at: start) { .init(running: 0, waiting: 0) }
        batching.sample(at: start) { .init(running: 10, waiting: UInt64(waiting)) }
        #expect(batching.isBusy(at: start) == isBusy)
    }

    @Test("without the kernel's figures nothing waits")
    func unknown() {
        var batching = LoadBatching()
        batching.wrote(entries: 100, at: .now)
        for _ in 0..<2 { batching.sample(at: .now) { nil } }
        #expect(!batching.isActive(at: .now))
    }
}
