import Raft
import SwiftProtobuf

/// The order and the rate at which workers get jobs (`design/state.md` 37).
extension ClusterState {
    private static let minuteMicroseconds: UInt64 = 60_000_000
    /// After an idle time, a queue may start as many steps at once as its limit allows in this time.
    private static let burstMicroseconds: UInt64 = 1_000_000

    /// The job that a claim gets next.
    struct Choice {
        let place: JobIndex.Place
        /// The class of the oldest job. Workers with other agents see another one, and so keep their own round.
        let round: JobClass
        let user: String
        /// The worker's version.
        let version: String
    }

    func chooseJob(in queues: [BytesKey], for filter: JobFilter) -> Choice? {
        let open = queues.filter { !isThrottled($0) }
        func accepts(_ jobClass: JobClass) -> Bool { filter.accepts(jobClass, in: self) }
        let firsts = open.compactMap { indexes.jobs.first(in: $0, where: accepts) }
        guard let oldest = firsts.min(by: { $0.dueAt < $1.dueAt }) else { return nil }
        guard supportsTeams else { return Choice(place: oldest, round: oldest.jobClass, user: "", version: "") }
        let accepted = open.flatMap(indexes.jobs.classes).map(\.jobClass).filter(accepts)
        let last = lastUser(in: oldest.jobClass, version: filter.version)
        return indexes.jobs.turn(after: last, among: accepted, mayLease: mayLease).map {
            Choice(place: $0.place, round: oldest.jobClass, user: $0.user.name, version: filter.version)
        }
    }

    func isThrottled(_ queue: BytesKey) -> Bool { (tables.queues[queue]?.resumeAt ?? 0) != 0 }

    private func lastUser(in round: JobClass, version: String) -> String {
        tables.queues[round.queue]?.turns
            .last { $0.agent.utf8.elementsEqual(round.agent) && Bytes.equal($0.version, version) }?.user ?? ""
    }

    /// Passes the turn on, and counts the job against its queue's rate limit.
    mutating func recordClaim(_ choice: Choice) {
        if !Bytes.equal(lastUser(in: choice.round, version: choice.version), choice.user) {
            var turn = QueueTurn()
            turn.agent = String(decoding: choice.round.agent, as: UTF8.self)
            turn.user = choice.user
            turn.version = choice.version
            let kept = limits.turnsPerQueue - 1
            changeQueue(choice.round.queue) { queue in
                queue.turns.removeAll { Bytes.equal($0.agent, turn.agent) && Bytes.equal($0.version, turn.version) }
                queue.turns = Array(queue.turns.suffix(kept)) + [turn]
            }
        }
        guard let rate = tables.queues[choice.place.jobClass.queue]?.perMinute, rate > 0 else { return }
        let interval = (Self.minuteMicroseconds + UInt64(rate) - 1) / UInt64(rate)
        let tolerance = Self.burstMicroseconds - min(interval, Self.burstMicroseconds)
        let now = position.now.microseconds
        changeQueue(choice.place.jobClass.queue) { queue in
            queue.nextAt = max(queue.nextAt, now).addingSaturated(interval)
            if queue.nextAt - now > tolerance { queue.resumeAt = queue.nextAt - tolerance }
        }
    }

    mutating func apply(_ command: QueueLimited) -> Outcome {
        guard hasAgent(on: command.queue) else { return .rejected(.unknownAgent) }
        guard command.perMinute <= limits.queueStepsPerMinute else {
            return .rejected(.invalid(field: "max_per_minute"))
        }
        changeQueue(BytesKey([entry.tenant.utf8, command.queue.utf8])) { queue in
            guard queue.perMinute != command.perMinute else { return }
            queue.perMinute = command.perMinute
            queue.nextAt = 0
            queue.resumeAt = 0
        }
        return .done(count: 1)
    }

    mutating func changeQueue(_ key: BytesKey, _ change: (inout QueueRecord) -> Void) {
        let old = tables.queues[key]
        var record = old ?? QueueRecord()
        change(&record)
        indexes.queueChanged(key, from: old, to: record)
        tables.queues.put(record, at: key, &entry.changes)
    }

    /// A queue's limit and deployment go with its last agent.
    mutating func removeQueueIfUnused(_ queue: String) {
        let key = BytesKey([entry.tenant.utf8, queue.utf8])
        guard let old = tables.queues[key], !hasAgent(on: queue) else { return }
        indexes.queueChanged(key, from: old, to: nil)
        tables.queues.remove(key, &entry.changes)
    }

    func hasAgent(on queue: String) -> Bool {
        !queue.isEmpty && agents(tenant: entry.tenant).contains { Bytes.equal($0.record.spec.queue, queue) }
    }
}
