import Raft

/// What the cluster knows of its providers beside their breakers: which of them an operator has switched off, and which keys
/// they do not take. They are the operator's, not a tenant's.
extension ClusterState {
    mutating func apply(_ command: ProviderSwitched) -> Outcome {
        if let field = problem(withProvider: command.providerID, command.reason, "reason") {
            return .rejected(.invalid(field: field))
        }
        guard (1...limits.principalBytes).contains(command.requestedBy.utf8.count) else {
            return .rejected(.invalid(field: "requested_by"))
        }
        let key = BytesKey([command.providerID.utf8])
        var record = tables.providers[key] ?? .unknown
        let previous = record.state
        switch command.changeCode {
        case .enable:
            guard record.hasDisablement else { return .done(count: 0) }
            record.clearDisablement()
            if record.state == .halfOpen, !record.hasProbe { lendProbe(&record) }
        case .disable:
            guard !record.hasDisablement else { return .done(count: 0) }
            record.disablement.requestedBy = command.requestedBy
            record.disablement.reason = command.reason
            record.disablement.changedWall = entry.wallTime
        case .closeBreaker:
            guard record.state != .closed else { return .done(count: 0) }
            close(&record, command)
        case .reset:
            guard record.state != .closed || !record.keys.isEmpty else { return .done(count: 0) }
            record.keys = []
            if record.state != .closed { close(&record, command) }
        case .unspecified, .UNRECOGNIZED:
            return .rejected(.invalid(field: "change_code"))
        }
        guard makeRoom(forProvider: key) else { return .rejected(.invalid(field: "provider_id")) }
        put(record, ofProvider: key)
        emitProviderChanged(key, record) {
            $0.previousStateCode = BreakerStateCode(previous)
            $0.requestedBy = command.requestedBy
            $0.message = command.reason
        }
        return .done(count: 1)
    }

    private mutating func close(_ record: inout ProviderRecord, _ command: ProviderSwitched) {
        record.message = command.reason
        record.requestedBy = command.requestedBy
        move(&record, to: .closed, .operator)
    }

    // MARK: Keys

    mutating func apply(_ command: KeyLimited) -> Outcome {
        if let field = problem(withProvider: command.providerID) { return .rejected(.invalid(field: field)) }
        let now = position.now
        let step = limits.keyLimitStepMilliseconds
        let until = now.adding(milliseconds: min(command.milliseconds, limits.keyLimitMilliseconds))
        return changeKey(command.key, of: command.providerID) { key in
            // Many calls are refused at once, and each says almost the same.
            guard until >= max(key.limitedUntil, now).adding(milliseconds: step) else { return false }
            key.limitedUntilAt = until.microseconds
            return true
        }
    }

    mutating func apply(_ command: KeyDisabled) -> Outcome {
        if let field = problem(withProvider: command.providerID, command.message) {
            return .rejected(.invalid(field: field))
        }
        let enables = command.problemCode == .unspecified && machineVersion >= Self.keyRecoverySince
        guard enables || KeyProblem(command.problemCode) != nil else {
            return .rejected(.invalid(field: "problem_code"))
        }
        let outcome = changeKey(command.key, of: command.providerID) { key in
            guard key.problemCode != command.problemCode else { return false }
            key.problemCode = command.problemCode
            key.message = command.message
            return true
        }
        let id = BytesKey([command.providerID.utf8])
        if outcome == .done(count: 1), let record = tables.providers[id] {
            emitProviderChanged(id, record) {
                $0.keyProblemCode = command.problemCode
                $0.message = command.message
            }
        }
        return outcome
    }

    /// - Parameter change: returns whether it changed anything.
    private mutating func changeKey(
        _ number: UInt64, of provider: String, _ change: (inout ProviderKey) -> Bool
    ) -> Outcome {
        let id = BytesKey([provider.utf8])
        var record = tables.providers[id] ?? .unknown
        var key = record.keys.first { $0.key == number } ?? ProviderKey()
        key.key = number
        guard change(&key) else { return .done(count: 0) }
        guard makeRoom(forProvider: id) else { return .rejected(.invalid(field: "provider_id")) }
        key.changedIndex = position.index.rawValue
        record.keys.removeAll { $0.key == number || $0.isFree(at: position.now) }
        // Limits end by themselves, so they go before keys that are disabled; among equals the oldest.
        while record.keys.count >= limits.keysPerProvider,
            let least = record.keys.indices.min(by: { record.keys[$0].mattersLess(than: record.keys[$1]) })
        {
            record.keys.remove(at: least)
        }
        record.keys.insert(key, at: record.keys.firstIndex { $0.key > number } ?? record.keys.count)
        put(record, ofProvider: id)
        return .done(count: 1)
    }

    // MARK: Rows

    /// Nil if the id is one, and the text is not too long.
    func problem(withProvider id: String, _ text: String = "", _ field: String = "message") -> String? {
        let isID =
            (1...limits.identifierBytes).contains(id.utf8.count)
            && id.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."),
                    UInt8(ascii: "_"), UInt8(ascii: "-"):
                    true
                default: false
                }
            }
        if !isID { return "provider_id" }
        return text.utf8.count > limits.providerMessageBytes ? field : nil
    }

    /// False if the provider is new and every other one has something to remember. One that has not goes, the one first that has
    /// been well for longest.
    mutating func makeRoom(forProvider key: BytesKey) -> Bool {
        guard tables.providers[key] == nil, tables.providers.count >= limits.providers else { return true }
        let idle = tables.providers.rows.filter { row in
            let record = row.value.record
            return record.state == .closed && !record.hasDisablement
                && record.keys.allSatisfy { $0.isFree(at: position.now) }
        }
        guard let oldest = idle.min(by: { $0.value.record.epoch < $1.value.record.epoch })?.key else { return false }
        indexes.providerChanged(oldest, from: tables.providers[oldest], to: nil)
        tables.providers.remove(oldest, &entry.changes)
        entry.changedProviders.append(oldest)
        return true
    }

    mutating func put(_ record: ProviderRecord, ofProvider key: BytesKey) {
        var record = record
        record.keys.removeAll { $0.isFree(at: position.now) }
        precondition(record.isSound, "rows are written as they may be read")
        indexes.providerChanged(key, from: tables.providers[key], to: record)
        tables.providers.put(record, at: key, &entry.changes)
        entry.changedProviders.append(key)
    }
}

extension ProviderKey {
    fileprivate func mattersLess(than other: ProviderKey) -> Bool {
        if (problem == nil) != (other.problem == nil) { return problem == nil }
        return changedIndex < other.changedIndex
    }
}
