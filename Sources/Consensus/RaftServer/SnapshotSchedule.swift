/// Decides when a node takes its next snapshot, which bounds the replay at a start and frees memory.
struct SnapshotSchedule {
    /// An early snapshot needs this part of the entries or bytes.
    private static let earlyShare = 10
    /// Early snapshots for few bytes take about 3 % of the time.
    private static let pausePerWritingTime: UInt64 = 33

    private let limits: ServerLimits
    private var entries: UInt64 = 0
    private var logBytes: Int = 0
    private var applyMicroseconds: UInt64 = 0
    private var lastSize: Int = 0
    private var lastMilliseconds: UInt64 = 0
    private var lastEnd: MonotonicTime
    private var hasFailed: Bool = false

    init(limits: ServerLimits, now: MonotonicTime) {
        self.limits = limits
        lastEnd = now
    }

    mutating func recordApplied(entries count: Int, bytes: Int, cpuMicroseconds: UInt64) {
        entries += UInt64(count)
        logBytes += bytes
        applyMicroseconds += cpuMicroseconds
    }

    /// A snapshot that was started or installed covers all applied entries.
    mutating func reset() {
        entries = 0
        logBytes = 0
        applyMicroseconds = 0
    }

    /// - Parameter size: 0 if the write has failed.
    mutating func recordWritten(size: Int, milliseconds: UInt64, now: MonotonicTime) {
        lastSize = size
        lastMilliseconds = milliseconds
        lastEnd = now
        hasFailed = size == 0
    }

    /// Whether a snapshot would free enough to become due without a further entry.
    /// - Parameter payloadBytes: the payloads in memory. A short entry can bring many, by a fold.
    func holdsMuchMemory(payloadBytes: Int) -> Bool {
        entries > 0 && max(logBytes, payloadBytes) > limits.snapshotAfterBytes / Self.earlyShare
    }

    func isDue(payloadBytes: Int, now: MonotonicTime) -> Bool {
        guard entries > 0 else { return false }
        // After a failure the payloads are still in memory, and must not cause a new attempt at once.
        let bytes = max(logBytes, hasFailed ? 0 : payloadBytes)
        let isWorthWriting = bytes >= lastSize / 4
        let isLong =
            entries >= limits.snapshotAfterEntries || bytes >= limits.snapshotAfterBytes
            || applyMicroseconds / 1_000 >= limits.snapshotAfterApplyMilliseconds
        if isLong, isWorthWriting { return true }

        let pause = now.milliseconds(since: lastEnd)
        guard pause >= limits.snapshotAfterMilliseconds else { return false }
        let isCheap = pause >= Self.pausePerWritingTime * lastMilliseconds
        if holdsMuchMemory(payloadBytes: payloadBytes) { return isCheap || isWorthWriting }
        return isCheap && entries >= limits.snapshotAfterEntries / UInt64(Self.earlyShare)
    }
}
