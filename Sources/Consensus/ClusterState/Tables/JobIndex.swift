import FoundationEssentials
import SwiftProtobuf

/// The jobs of all tasks: by class while they wait, and by lease while a worker has them.
struct JobIndex: Sendable {
    struct Place: Comparable, Sendable {
        var jobClass: JobClass
        var dueAt: UInt64
        var task: TaskKey
        var step: UInt32

        static func < (left: Place, right: Place) -> Bool {
            left.jobClass == right.jobClass ? left.isDue(before: right) : left.jobClass < right.jobClass
        }

        func isDue(before other: Place) -> Bool {
            if dueAt != other.dueAt { return dueAt < other.dueAt }
            return task == other.task ? step < other.step : task < other.task
        }
    }

    /// A waiting job among those of its user.
    struct Turn: Comparable, Sendable {
        var user: UserKey
        var place: Place

        static func < (left: Turn, right: Turn) -> Bool {
            guard left.place.jobClass == right.place.jobClass else { return left.place.jobClass < right.place.jobClass }
            return left.isServed(before: right)
        }

        func isServed(before other: Turn) -> Bool {
            user == other.user ? place.isDue(before: other.place) : user < other.user
        }
    }

    /// A time at which jobs of a queue started to wait.
    struct Arrival: Comparable, Sendable {
        var queue: BytesKey
        var clusterTime: UInt64
        var elapsed: UInt64

        static func < (left: Arrival, right: Arrival) -> Bool {
            (left.queue, left.clusterTime, left.elapsed) < (right.queue, right.clusterTime, right.elapsed)
        }
    }

    /// The number of waiting jobs by arrival. With priorities, the oldest job need not be the first in `waiting`.
    private(set) var arrivals = OrderedMap<Arrival, Int>()
    private(set) var waiting = OrderedSet<Place>()
    private var turns = OrderedSet<Turn>()
    private(set) var waitingCounts = OrderedMap<JobClass, Int>()
    /// The jobs that wait for their history. No claim finds them.
    private(set) var foldedCounts = OrderedMap<JobClass, Int>()
    private(set) var runningCounts = OrderedMap<JobClass, Int>()
    private(set) var leases = OrderedMap<StateHash, Place>()
    /// By tenant and queue.
    private(set) var counts = OrderedMap<BytesKey, QueueCounts>()

    mutating func taskChanged(_ key: TaskKey, from old: [JobRecord], to new: [JobRecord]) {
        guard !old.elementsEqual(new, by: { $0.isIndexed(like: $1) }) else { return }
        for job in old { move(job, of: key, by: -1) }
        for job in new { move(job, of: key, by: 1) }
    }

    private mutating func move(_ job: JobRecord, of key: TaskKey, by sign: Int) {
        let jobClass = shared(JobClass(job, tenant: key.tenant))
        let place = Place(jobClass: jobClass, dueAt: job.dueAt, task: key, step: job.step)
        var count = counts[jobClass.queue] ?? QueueCounts()
        if let lease = job.leaseID {
            count.running += sign
            runningCounts.add(sign, to: jobClass)
            if sign > 0 { leases.updateValue(place, forKey: lease) } else { leases.removeValue(forKey: lease) }
        } else if job.resumeAt != 0 {
            count.delayed += sign
        } else {
            count.waiting += sign
            if job.awaitsHistory {
                foldedCounts.add(sign, to: jobClass)
            } else {
                if sign > 0 { waiting.insert(place) } else { waiting.remove(place) }
                let turn = Turn(user: UserKey(job.user), place: place)
                if sign > 0 { turns.insert(turn) } else { turns.remove(turn) }
                waitingCounts.add(sign, to: jobClass)
            }
            let arrival = Arrival(queue: jobClass.queue, clusterTime: job.offeredAt, elapsed: job.offeredElapsed)
            arrivals.add(sign, to: arrival)
        }
        if count == QueueCounts() {
            counts.removeValue(forKey: jobClass.queue)
        } else {
            counts.updateValue(count, forKey: jobClass.queue)
        }
    }

    /// The object that the waiting jobs of this class have, so that most comparisons are those of two pointers.
    private func shared(_ jobClass: JobClass) -> JobClass {
        guard let known = waitingCounts.first(from: jobClass)?.key, known == jobClass else { return jobClass }
        return known
    }

    /// The classes of a queue that have waiting jobs.
    func classes(in queue: BytesKey) -> [(jobClass: JobClass, waiting: Int)] {
        waitingCounts.from(JobClass(firstOf: queue)).prefix { $0.key.queue == queue }.map { ($0.key, $0.value) }
    }

    /// Also has the jobs that wait for their history, so a class can appear twice.
    func classesWithFolded(in queue: BytesKey) -> [(jobClass: JobClass, waiting: Int)] {
        let folded = foldedCounts.from(JobClass(firstOf: queue)).prefix { $0.key.queue == queue }
        return classes(in: queue) + folded.map { (jobClass: $0.key, waiting: $0.value) }
    }

    /// The first job of the user who follows `last` in the order of names. After the last name comes the first.
    func turn(after last: String, among accepted: [JobClass], mayLease: (String, UInt64) -> Bool) -> Turn? {
        func first(from user: String) -> Turn? {
            let firsts = accepted.compactMap { jobClass in
                let start = Place(jobClass: jobClass, dueAt: 0, task: TaskKey(beforeTasksOf: ""), step: 0)
                let found = turns.first(from: Turn(user: UserKey(user), place: start))
                return found?.place.jobClass == jobClass ? found : nil
            }
            return firsts.min { $0.isServed(before: $1) }
        }
        for start in [last + "\0", ""] {
            var next = first(from: start)
            while let turn = next {
                if mayLease(turn.user.name, turn.place.dueAt) { return turn }
                next = first(from: turn.user.name + "\0")
            }
        }
        return nil
    }

    /// The job of a queue that is due first, among the accepted classes.
    func first(in queue: BytesKey, where accepts: (JobClass) -> Bool) -> Place? {
        let firsts = classes(in: queue).filter { accepts($0.jobClass) }.compactMap { jobClass, _ in
            waiting.first(from: Place(jobClass: jobClass, dueAt: 0, task: TaskKey(beforeTasksOf: ""), step: 0))
        }
        return firsts.min { $0.isDue(before: $1) }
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

    /// Compares the fields that `JobIndex` reads. A checkpoint changes none of them.
    fileprivate func isIndexed(like other: JobRecord) -> Bool {
        step == other.step && dueAt == other.dueAt && resumeAt == other.resumeAt
            && offeredAt == other.offeredAt && offeredElapsed == other.offeredElapsed
            && needsProtocolTwo == other.needsProtocolTwo && leaseID == other.leaseID && Bytes.equal(queue, other.queue)
            && Bytes.equal(agent, other.agent) && Bytes.equal(user, other.user) && awaitsHistory == other.awaitsHistory
            && kindCode == other.kindCode && Bytes.equal(version, other.version)
    }
}

extension TaskRecord {
    public func job(ofStep step: UInt32) -> JobRecord? { jobs.first { $0.step == step } }

    /// When the first of its delayed jobs can be claimed again; 0 without one.
    var jobResumeAt: UInt64 { jobs.lazy.map(\.resumeAt).filter { $0 != 0 }.min() ?? 0 }
}
