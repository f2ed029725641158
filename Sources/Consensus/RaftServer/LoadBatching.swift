import Glibc

/// Decides when proposals wait for each other, so that they share one write, one message and one apply.
///
/// The fixed cost of a batch is several times that of an entry. Waiting for a larger batch only pays while proposals are
/// concurrent and the cores are all busy; otherwise it just adds latency.
struct LoadBatching {
    /// Of one thread, in nanoseconds since it started.
    struct ThreadTimes {
        var running: UInt64
        /// Ready to run, without a core.
        var waiting: UInt64
    }

    /// A write with this many entries shows concurrent proposals.
    static let concurrentEntries: Int = 6
    /// The cores count as saturated if the thread waits this many times as long as it runs.
    static let contention: UInt64 = 2
    private static let memoryMilliseconds: UInt64 = 200

    private var concurrentUntil: MonotonicTime = MonotonicTime(microseconds: 0)
    private var isContended: Bool = false
    private var hasRunQueueDelay: Bool = false
    private var last: ThreadTimes?

    /// Whether proposals wait for the previous batch. That leaves the cluster with work to do, so it is enough that the
    /// thread waits half as long as it runs.
    func isBusy(at now: MonotonicTime) -> Bool { hasRunQueueDelay && now < concurrentUntil }

    /// Whether proposals wait even if no batch is in progress. Implies `isBusy`.
    func isActive(at now: MonotonicTime) -> Bool { isContended && now < concurrentUntil }

    mutating func wrote(entries: Int, at now: MonotonicTime) {
        if entries >= Self.concurrentEntries { concurrentUntil = now.adding(milliseconds: Self.memoryMilliseconds) }
    }

    /// Called at a steady pace. It reads the times only while there is load.
    mutating func sample(at now: MonotonicTime, _ read: () -> ThreadTimes?) {
        let times: ThreadTimes? = now < concurrentUntil ? read() : nil
        defer { last = times }
        guard let times, let last else {
            isContended = false
            hasRunQueueDelay = false
            return
        }
        let waiting: UInt64 = times.waiting &- last.waiting
        let running: UInt64 = times.running &- last.running
        isContended = waiting > Self.contention &* running
        hasRunQueueDelay = waiting > running / 2
    }
}

extension LoadBatching.ThreadTimes {
    /// Of the calling thread. Nil if the kernel does not report them.
    static func current() -> Self? {
        guard let file = fopen("/proc/thread-self/schedstat", "re") else { return nil }
        defer { fclose(file) }
        var line: [UInt8] = [UInt8](repeating: 0, count: 64)
        let count: Int = fread(&line, 1, line.count, file)
        let numbers: [UInt64] = line[..<count].split(separator: UInt8(ascii: " ")).prefix(2)
            .compactMap { UInt64(String(decoding: $0, as: UTF8.self)) }
        return numbers.count == 2 ? Self(running: numbers[0], waiting: numbers[1]) : nil
    }
}
