import FoundationEssentials
import SwiftProtobuf

/// The jobs of all tasks: by queue while they wait, and by lease while a worker has them.
struct JobIndex: Sendable {
    struct Place: Comparable, Sendable {
        /// The tenant and the queue's name.
        var queue: BytesKey
        var dueAt: UInt64
        var task: TaskKey
        var step: UInt32

        static func < (left: Place, right: Place) -> Bool {
            (left.queue, left.dueAt, left.task, left.step) < (right.queue, right.dueAt, right.task, right.step)
        }
    }

    private(set) var waiting = OrderedSet<Place>()
    private(set) var leases = OrderedMap<StateHash, Place>()
    private(set) var counts = OrderedMap<BytesKey, QueueCounts>()

    mutating func taskChanged(_ key: TaskKey, from old: [JobRecord], to new: [JobRecord]) {
        guard !old.isEmpty || !new.isEmpty else { return }
        for job in old { move(job, of: key, by: -1) }
        for job in new { move(job, of: key, by: 1) }
    }

    private mutating func move(_ job: JobRecord, of key: TaskKey, by sign: Int) {
        let place = Place(
            queue: BytesKey([key.tenant.utf8, job.queue.utf8]), dueAt: job.dueAt, task: key, step: job.step)
        var count = counts[place.queue] ?? QueueCounts()
        if let lease = job.leaseID {
            count.running += sign
            if sign > 0 { leases.updateValue(place, forKey: lease) } else { leases.removeValue(forKey: lease) }
        } else if job.resumeAt != 0 {
            count.delayed += sign
        } else {
            count.waiting += sign
            if sign > 0 { waiting.insert(place) } else { waiting.remove(place) }
        }
        if count == QueueCounts() {
            counts.removeValue(forKey: place.queue)
        } else {
            counts.updateValue(count, forKey: place.queue)
        }
    }

    func first(in queue: BytesKey) -> Place? {
        let first = waiting.first(from: Place(queue: queue, dueAt: 0, task: TaskKey(beforeTasksOf: ""), step: 0))
        return first?.queue == queue ? first : nil
    }
}

/// The steps of one worker queue.
public struct QueueCounts: Equatable, Sendable {
    /// They can be claimed now.
    public var waiting: Int = 0
    /// They are backing off after a failure.
    public var delayed: Int = 0
    public var running: Int = 0

    public init() {}
}

extension JobRecord {
    /// The digest that identifies its lease; nil unless a worker has it.
    public var leaseID: StateHash? { hasLease ? StateHash(bytes: lease.sha256) : nil }
}

extension TaskRecord {
    public func job(ofStep step: UInt32) -> JobRecord? { jobs.first { $0.step == step } }

    /// When the first of its delayed jobs can be claimed again; 0 without one.
    var jobResumeAt: UInt64 { jobs.lazy.map(\.resumeAt).filter { $0 != 0 }.min() ?? 0 }
}
