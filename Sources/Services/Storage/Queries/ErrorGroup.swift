public import Telemetry

/// Failed tasks of one type with the same reason and the same message, apart from numbers and IDs.
public struct ErrorGroup: Sendable {
    static let sampleCount = 3

    public let key: ErrorGroupKey
    /// The whole message of the task that failed last.
    public let message: String
    public let lastFailedAt: WallTime
    public private(set) var count: UInt64 = 0
    /// The tasks that failed last, newest first.
    public private(set) var sampleTaskIDs: [String] = []

    private init(newest sample: FailureSample) {
        key = sample.key
        message = sample.message
        lastFailedAt = sample.failedAt
    }

    /// The groups of the samples: the largest first, and of equally large ones the most recent.
    public static func groups(of samples: [FailureSample]) -> [ErrorGroup] {
        let newestFirst = samples.sorted { left, right in
            left.failedAt != right.failedAt ? left.failedAt > right.failedAt : left.taskID < right.taskID
        }
        var groups: [String: ErrorGroup] = [:]
        for sample in newestFirst {
            groups[sample.key.id, default: ErrorGroup(newest: sample)].add(sample)
        }
        return groups.values.sorted { left, right in
            if left.count != right.count { return left.count > right.count }
            if left.lastFailedAt != right.lastFailedAt { return left.lastFailedAt > right.lastFailedAt }
            return left.key.id < right.key.id
        }
    }

    private mutating func add(_ sample: FailureSample) {
        count += sample.count
        if sampleTaskIDs.count < Self.sampleCount { sampleTaskIDs.append(sample.taskID) }
    }
}
