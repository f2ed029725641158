import Testing

@testable import RaftServer

@Suite("When a snapshot is due")
struct SnapshotScheduleTests {
    private static let start = MonotonicTime(microseconds: 0)
    private var schedule = SnapshotSchedule(limits: ServerLimits(), now: Self.start)

    private func isDue(afterSeconds seconds: UInt64, payloadBytes: Int = 0) -> Bool {
        schedule.isDue(payloadBytes: payloadBytes, now: Self.start.adding(milliseconds: seconds * 1_000))
    }

    @Test("few entries are enough if they took long to apply")
    mutating func applyTime() {
        schedule.recordApplied(entries: 100, bytes: 2 << 20, cpuMicroseconds: 1_800_000)
        #expect(!isDue(afterSeconds: 0))
        schedule.recordApplied(entries: 100, bytes: 2 << 20, cpuMicroseconds: 1_800_000)
        #expect(isDue(afterSeconds: 0))
        schedule.reset()
        schedule.recordApplied(entries: 1, bytes: 100, cpuMicroseconds: 10)
        #expect(!isDue(afterSeconds: 0))
    }

    @Test(
        "an idle node frees its log and payloads, and waits longer after a slow write only if they are small",
        arguments: [(20 << 20, 0, 30), (100, 20 << 20, 30), (100, 8 << 20, 165)])
    mutating func idle(logBytes: Int, payloadBytes: Int, seconds: Int) {
        schedule.recordWritten(size: 60 << 20, milliseconds: 5_000, now: Self.start)
        schedule.recordApplied(entries: 1, bytes: logBytes, cpuMicroseconds: 10)
        #expect(!isDue(afterSeconds: UInt64(seconds - 1), payloadBytes: payloadBytes))
        #expect(isDue(afterSeconds: UInt64(seconds), payloadBytes: payloadBytes))
    }

    @Test("payloads that could not be saved cause no new attempt at once")
    mutating func failure() {
        schedule.recordWritten(size: 0, milliseconds: 1, now: Self.start)
        schedule.recordApplied(entries: 1, bytes: 100, cpuMicroseconds: 10)
        #expect(!isDue(afterSeconds: 1, payloadBytes: 100 << 20))
        #expect(isDue(afterSeconds: 30, payloadBytes: 100 << 20))
    }
}
