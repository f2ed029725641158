import Raft

/// How many tasks of one user, and of one type, run at once (machine version 6). Where `Settings` limits them, a task takes a
/// permit of each kind with its slot and keeps it until it ends or waits for something else. The head of the queue that lacks
/// one steps aside until somebody hands it on, so that others pass and nothing is looked at twice.
///
/// The user's permit comes first: who then waits for the type's holds up nobody but himself. As all take them in this order,
/// nobody waits in a circle; as a permit is handed on when it is given back, whoever waits for one waits behind one who has it.
///
/// The permit of a concurrency key (since 11) comes before both, and the task keeps it until it ends.
extension ClusterState {
    /// Whom one that gives its permit back lets go on: more than one, so that a higher limit is soon used.
    private static let permitsHandedOn = 2

    /// Completes the task's permits. False if it has to wait for one, which the record then names, or was revoked.
    mutating func takePermits(_ record: inout TaskRecord, at key: TaskKey) -> Bool {
        let spec = spec(of: key)
        if holdIfRevoked(&record, at: key, spec) { return false }
        let keys = spec.concurrencyKey.isEmpty ? [] : [spec.keyPermit]
        guard settings.limitsConcurrency || !indexes.permitWaits.isEmpty || !keys.isEmpty else { return true }
        for name in keys + ["user:\(spec.createdBy)", "type:\(spec.taskType)"]
        where !record.permits.contains(where: { Bytes.equal($0, name) }) {
            let permit = Indexes.permit(name, key)
            let limit = settings.limit(ofPermit: name, for: spec)
            // With a limit that was lifted, those that still wait for it go on only behind others.
            guard limit != nil || indexes.firstWaiting(for: permit) != nil else { continue }
            guard indexes.holders(of: permit) < limit ?? .max else {
                record.awaitedPermit = name
                return false
            }
            record.permits.append(name)
        }
        return true
    }

    /// Gives what a task no longer has to those that wait for it. They go back to the places that they had in the queue.
    mutating func handOn(_ permits: [String], notIn kept: [String], of key: TaskKey) {
        for name in permits where !kept.contains(where: { Bytes.equal($0, name) }) {
            let permit = Indexes.permit(name, key)
            for _ in 0..<Self.permitsHandedOn {
                guard let next = indexes.firstWaiting(for: permit),
                    indexes.holders(of: permit) < settings.limit(ofPermit: name, for: spec(of: next)) ?? .max
                else { break }
                guard var record = tables.tasks[next] else { preconditionFailure("the index names live tasks") }
                record.awaitedPermit = ""
                record.permits.append(name)
                putTask(record, at: next)
            }
        }
    }
}

extension Settings {
    var limitsConcurrency: Bool { tasksPerUser > 0 || !typeLimits.isEmpty }

    /// How many tasks may have the permit at once; nil for any number.
    fileprivate func limit(ofPermit name: String, for spec: TaskSpec) -> Int? {
        if name.utf8.starts(with: "key:".utf8) { return Int(spec.concurrencyLimit) }
        if name.utf8.starts(with: "user:".utf8) { return tasksPerUser == 0 ? nil : Int(tasksPerUser) }
        return typeLimits.first { name.utf8.dropFirst(5).elementsEqual($0.taskType.utf8) }.map { Int($0.tasks) }
    }
}

extension TaskRecord {
    mutating func forgetPermits() {
        // Any write copies a shared record.
        guard !permits.isEmpty || !awaitedPermit.isEmpty else { return }
        permits.removeAll { [isOver = status.isTerminal] in isOver || !$0.utf8.starts(with: "key:".utf8) }
        awaitedPermit = ""
    }
}

extension TaskSpec {
    /// The name of the permit for its concurrency key.
    var keyPermit: String {
        let space = separatesConcurrency ? "\(team)\0\(team.isEmpty ? createdBy : "")\0" : ""
        return "key:\(space)\(concurrencyKey)"
    }
}
