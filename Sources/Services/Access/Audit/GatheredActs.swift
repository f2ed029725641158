import ClusterState

/// Acts on their way to the log: those of the present second by what they have in common, and those of earlier ones in
/// order. What finds no room is counted. A value; time is handed in.
struct GatheredActs {
    typealias Moment = ContinuousClock.Instant

    /// Acts that go in one command.
    struct Batch: Equatable {
        var tenant: String
        var acts: [Act]
    }

    private struct Noted {
        var tenant: String
        var act: Act
        var at: Moment
    }

    /// What repeats of one act have in common.
    private struct Likeness: Hashable {
        var tenant: String
        var actor: String
        var action: String
        var resource: String
        var address: String
        var result: ActResultCode
    }

    private let limits: AuditLimits
    private var present: [Noted] = []
    private var places: [Likeness: Int] = [:]
    private var earlier: [Noted] = []
    /// One act for each tenant and result: how many have no record of their own.
    private var unnamed: [Noted] = []

    init(limits: AuditLimits) {
        self.limits = limits
    }

    /// Records that are still to be made.
    var count: Int { present.count + earlier.count + unnamed.count }

    mutating func add(_ act: Act, tenant: String, at now: Moment) {
        endSecond(at: now)
        var noted = Noted(tenant: tenant, act: act, at: now)
        noted.act.count = max(1, act.count)
        let likeness = Likeness(
            tenant: tenant, actor: act.actor, action: act.action, resource: act.resource, address: act.address,
            result: act.resultCode)
        if let place = places[likeness] {
            present[place].act.add(noted.act.count)
        } else if present.count < limits.actsPerSecond {
            places[likeness] = present.count
            present.append(noted)
        } else {
            countUnnamed(noted)
        }
    }

    /// The oldest acts of one tenant, as many as one command takes; nil if none is due. They stay until `removeFirst`.
    /// - Parameter isLast: whether the present second is cut short.
    mutating func next(at now: Moment, isLast: Bool = false) -> Batch? {
        endSecond(at: now, isLast: isLast)
        if present.isEmpty, earlier.count < limits.waitingActs {
            earlier += unnamed
            unnamed = []
        }
        guard let tenant = earlier.first?.tenant else { return nil }
        let due = earlier.prefix(limits.actsPerCommand).prefix(while: { $0.tenant == tenant })
        return Batch(tenant: tenant, acts: due.map { act(of: $0, at: now) })
    }

    mutating func removeFirst(_ count: Int) { earlier.removeFirst(count) }

    private mutating func endSecond(at now: Moment, isLast: Bool = false) {
        guard let first = present.first, isLast || now - first.at >= limits.gatheringPause else { return }
        for noted in present {
            if earlier.count < limits.waitingActs { earlier.append(noted) } else { countUnnamed(noted) }
        }
        present = []
        places = [:]
    }

    private mutating func countUnnamed(_ noted: Noted) {
        let place = unnamed.firstIndex { $0.tenant == noted.tenant && $0.act.resultCode == noted.act.resultCode }
        if let place { return unnamed[place].act.add(noted.act.count) }
        var act = Act()
        act.actor = "(several)"
        act.action = "audit.overflow"
        act.resultCode = noted.act.resultCode
        act.count = noted.act.count
        act.details = "more at once than can be named"
        unnamed.append(Noted(tenant: noted.tenant, act: act, at: noted.at))
    }

    /// The record's time is that of the log: an act that was long on its way says when it was.
    private func act(of noted: Noted, at now: Moment) -> Act {
        let delay = now - noted.at
        guard delay >= limits.mentionedDelay else { return noted.act }
        var act = noted.act
        let remark = "\(delay.components.seconds) s before this record"
        act.details = act.details.isEmpty ? remark : "\(remark): \(act.details)"
        return act.fitted
    }
}

extension Act {
    fileprivate mutating func add(_ more: UInt32) {
        let (sum, isTooMany) = count.addingReportingOverflow(more)
        count = isTooMany ? .max : sum
    }
}
