import Raft

/// Idempotency keys of clients (`design/state.md` 11): the same request under the same key acts once, on whatever node
/// and in whatever session it arrives.
extension ClusterState {
    /// A key that has not been used, with the digest to keep.
    struct IdempotencySlot {
        let key: BytesKey
        let record: IdempotencyRecord
    }

    enum IdempotencyAnswer {
        /// Nil: the command has no key.
        case fresh(IdempotencySlot?)
        case answered(Outcome)
    }

    func lookUp(_ idempotency: IdempotencyKey?) -> IdempotencyAnswer {
        guard let idempotency else { return .fresh(nil) }
        guard let key = tableKey(of: idempotency, tenant: entry.tenant),
            idempotency.bodyDigest.count == StateHash.byteCount
        else { return .answered(.rejected(.invalid(field: "idempotency"))) }
        if let first = tables.idempotency[key] {
            guard first.bodyDigest == idempotency.bodyDigest else { return .answered(.rejected(.idempotencyConflict)) }
            guard first.madeID.isEmpty else { return .answered(.rejected(.repeated(id: first.madeID))) }
            guard let task = TaskKey(tenant: entry.tenant, id: first.taskID) else {
                preconditionFailure("the table holds the ids of accepted tasks of the key's tenant")
            }
            return .answered(.replayed(task, Revision(rawValue: first.revision)))
        }
        var record = IdempotencyRecord()
        record.bodyDigest = idempotency.bodyDigest
        record.expiresAt = position.now.adding(milliseconds: settings.idempotencyMilliseconds).microseconds
        return .fresh(IdempotencySlot(key: key, record: record))
    }

    /// Nil for a key that is out of range.
    private func tableKey(of idempotency: IdempotencyKey, tenant: String) -> BytesKey? {
        guard idempotency.principal.utf8.count <= limits.principalBytes,
            idempotency.route.utf8.count <= limits.routeBytes,
            (1...limits.idempotencyKeyBytes).contains(idempotency.key.utf8.count)
        else { return nil }
        return BytesKey([tenant.utf8, idempotency.principal.utf8, idempotency.route.utf8, idempotency.key.utf8])
    }

    /// Whether a request under this key was accepted already, whatever its body was.
    public func knows(_ idempotency: IdempotencyKey, tenant: String) -> Bool {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, let key = tableKey(of: idempotency, tenant: tenant)
        else { return false }
        return tables.idempotency[key] != nil
    }

    /// The task of an accepted request with this key and this body.
    public func firstOutcome(of idempotency: IdempotencyKey, tenant: String) -> (task: TaskKey, revision: Revision)? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, let key = tableKey(of: idempotency, tenant: tenant),
            let first = tables.idempotency[key], first.bodyDigest == idempotency.bodyDigest, first.madeID.isEmpty,
            let task = TaskKey(tenant: tenant, id: first.taskID)
        else { return nil }
        return (task, Revision(rawValue: first.revision))
    }

    /// Carries out a command that makes something other than a task, unless its key says that it was done.
    ///
    /// - Parameter id: of what it makes.
    mutating func once(
        under idempotency: IdempotencyKey?, making id: String, _ make: (inout ClusterState) -> Outcome
    ) -> Outcome {
        let slot: IdempotencySlot?
        switch lookUp(idempotency) {
        case .answered(let outcome): return outcome
        case .fresh(let fresh): slot = fresh
        }
        // Before: what was made could not be taken back. All that it lets go of has expired.
        if let rejection = makeRoom(for: slot) { return .rejected(rejection) }
        let outcome = make(&self)
        if case .done = outcome { remember(slot) { $0.madeID = id } }
        return outcome
    }

    /// A full table lets go of its oldest key if that has expired; a younger one was promised its time.
    mutating func makeRoom(for slot: IdempotencySlot?) -> Rejection? {
        guard let slot, UInt64(tables.idempotency.count) >= settings.idempotencyLimit else { return nil }
        if machineVersion >= Self.userBoundsSince {
            let own = indexes.idempotencyCounts[slot.key.idempotencyOwner] ?? 0
            let limit = SharedLimit(Int(settings.idempotencyLimit))
            if limit.admits(total: tables.idempotency.count, own: own) { return nil }
        }
        guard let oldest = indexes.timers.idempotencyExpiries.first, oldest.time <= position.now else {
            return .idempotencyTableFull(retryAfterSeconds: limits.idempotencyRetrySeconds)
        }
        removeIdempotency(oldest.subject)
        return nil
    }

    mutating func remember(_ slot: IdempotencySlot?, _ task: TaskKey, _ revision: Revision) {
        remember(slot) {
            $0.taskID = task.id
            $0.revision = revision.rawValue
        }
    }

    private mutating func remember(_ slot: IdempotencySlot?, _ answer: (inout IdempotencyRecord) -> Void) {
        guard let slot else { return }
        var record = slot.record
        answer(&record)
        indexes.idempotencyChanged(slot.key, from: tables.idempotency[slot.key], to: record)
        tables.idempotency.put(record, at: slot.key, &entry.changes)
    }

    mutating func removeIdempotency(_ key: BytesKey) {
        guard let row = tables.idempotency.remove(key, &entry.changes) else { return }
        indexes.idempotencyChanged(key, from: row.record, to: nil)
    }
}

extension BytesKey {
    /// The start of an idempotency key's row, which names its tenant and its principal.
    var idempotencyOwner: BytesKey {
        var end = 0
        for _ in ["tenant", "principal"] where end + 2 <= bytes.count {
            end = min(bytes.count, end + 2 + (Int(bytes[end]) << 8 | Int(bytes[end + 1])))
        }
        return BytesKey([], prefix: Array(bytes[..<end]))
    }
}
