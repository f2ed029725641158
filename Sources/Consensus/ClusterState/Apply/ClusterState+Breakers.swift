import Raft

/// One circuit breaker a provider for the whole cluster (`design/state.md` 24). The leader judges by what all nodes tell it; its
/// judgement counts only for the breaker that it saw, which the epoch names. One node at a time then finds out whether the
/// provider is well again.
extension ClusterState {
    mutating func apply(_ command: BreakerOpened) -> Outcome {
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        let key = BytesKey([command.providerID.utf8])
        var record = tables.providers[key] ?? .unknown
        guard record.state == .closed else {
            return command.requestedBy.isEmpty ? .rejected(.stale) : .done(count: 0)
        }
        guard command.observedEpoch == record.epoch else { return .rejected(.stale) }
        guard makeRoom(forProvider: key) else { return .rejected(.invalid(field: "provider_id")) }
        record.policy = command.policy
        record.message = command.message
        record.requestedBy = command.requestedBy
        move(&record, to: .open, BreakerCause(command.causeCode))
        put(record, ofProvider: key)
        emitBreakerChanged(key, record, from: .closed)
        return .done(count: 1)
    }

    private func problem(with command: BreakerOpened) -> String? {
        if let field = problem(withProvider: command.providerID, command.message) { return field }
        if command.requestedBy.utf8.count > limits.principalBytes { return "requested_by" }
        switch command.causeCode {
        case .consecutiveFailures, .errorRate: if !command.requestedBy.isEmpty { return "requested_by" }
        case .operator: if command.requestedBy.isEmpty { return "requested_by" }
        case .unspecified, .probeFailed, .probesSucceeded, .waited, .UNRECOGNIZED: return "cause_code"
        }
        return command.policy.problem
    }

    mutating func apply(_ command: ProbeEnded) -> Outcome {
        if let field = problem(withProvider: command.providerID, command.message) {
            return .rejected(.invalid(field: field))
        }
        let key = BytesKey([command.providerID.utf8])
        guard var record = tables.providers[key], record.hasProbe, record.probe.epoch == command.epoch else {
            return .rejected(.stale)
        }
        precondition(record.state == .halfOpen, "only a half-open breaker is probed")
        if command.succeeded, record.successes + 1 < record.policy.successesToClose {
            record.successes += 1
            lendProbe(&record)
            put(record, ofProvider: key)
            return .done(count: 1)
        }
        record.message = command.message
        record.requestedBy = ""
        move(&record, to: command.succeeded ? .closed : .open, command.succeeded ? .probesSucceeded : .probeFailed)
        put(record, ofProvider: key)
        emitBreakerChanged(key, record, from: .halfOpen)
        return .done(count: 1)
    }

    /// The wait of an open breaker is over, or a node has kept the probe for too long. That is no failure of the provider: the
    /// node may be slow, or have had nothing to ask.
    mutating func breakerIsDue(_ key: BytesKey) {
        guard var record = tables.providers[key] else { preconditionFailure("the timer of a provider that is gone") }
        switch record.state {
        case .closed: preconditionFailure("a closed breaker waits for nothing")
        case .open:
            // The message stays: it still says why the provider is not called.
            record.requestedBy = ""
            move(&record, to: .halfOpen, .waited)
            put(record, ofProvider: key)
            emitBreakerChanged(key, record, from: .open)
        case .halfOpen:
            lendProbe(&record)
            put(record, ofProvider: key)
        }
    }

    /// The caller writes the record and tells of it.
    mutating func move(_ record: inout ProviderRecord, to state: BreakerState, _ cause: BreakerCause?) {
        precondition(record.state != state, "an epoch begins with a change")
        record.state = state
        record.epoch = position.index.rawValue
        record.cause = cause
        record.changedWall = entry.wallTime
        record.successes = 0
        record.dueAt = 0
        record.clearProbe()
        switch state {
        case .closed: record.openings = 0
        case .open:
            record.openings = record.openings == .max ? .max : record.openings + 1
            let wait = record.policy.waitMilliseconds(opening: record.openings)
            record.dueAt = position.now.adding(milliseconds: wait).microseconds
        case .halfOpen: lendProbe(&record)
        }
    }

    // MARK: The one probe

    /// Gives the probe to the node after the one that had it last, so that they take turns. While the provider is disabled nobody
    /// would use it: then ENABLE gives it.
    func lendProbe(_ record: inout ProviderRecord) {
        precondition(record.state == .halfOpen, "only a half-open breaker is probed")
        record.clearProbe()
        record.dueAt = 0
        if record.hasDisablement { return }
        record.dueAt = position.now.adding(milliseconds: record.policy.probeMilliseconds).microseconds
        let present = tables.nodes.rows.filter { $0.value.record.status != .left }
        guard let next = present.first(where: { $0.key.value > record.lastProbeNodeID }) ?? present.first else {
            return
        }
        record.lastProbeNodeID = next.key.value
        record.probe.nodeID = next.key.value
        record.probe.bootID = next.value.record.bootID
        record.probe.epoch = position.index.rawValue
    }

    /// What a boot that is gone was to find out, another node does.
    mutating func passProbesOn() {
        for (key, row) in tables.providers.rows where row.record.hasProbe && !isPresent(row.record.probe) {
            var record = row.record
            lendProbe(&record)
            put(record, ofProvider: key)
        }
    }

    /// Whether the boot that has the lease can use it.
    func isPresent(_ probe: ProbeLease) -> Bool {
        guard let node = tables.nodes[NumberKey(probe.nodeID)] else { return false }
        return node.bootID == probe.bootID && node.status != .left
    }
}
