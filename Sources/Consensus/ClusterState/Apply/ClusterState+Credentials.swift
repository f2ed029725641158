import Raft

/// What proves who somebody is: one table for logins, keys, the nodes' signing keys, spent tokens and wrong passwords. Each has
/// an owner and a time, and of two that change one at once one succeeds.
extension ClusterState {
    mutating func apply(_ command: CredentialPut) -> Outcome {
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        let key = BytesKey([entry.tenant.utf8, command.id.utf8])
        let present = tables.credentials[key]
        // What has expired is gone, also while its timer has not fired.
        let known = present.flatMap { $0.isValid(at: position.now) ? $0 : nil }
        guard command.observedRevision == known?.revision ?? 0 else {
            return .rejected(
                known == nil ? .unknownCredential : command.observedRevision == 0 ? .alreadyExists : .stale)
        }
        if !command.spec.owner.isEmpty, user(tenant: entry.tenant, name: command.spec.owner) == nil {
            return .rejected(.unknownUser)
        }
        if known == nil {
            if tables.credentials.count >= limits.credentials {
                return .rejected(.tooMany(limit: UInt64(limits.credentials)))
            }
            if let rejection = makeRoom(for: command.spec) { return .rejected(rejection) }
        }
        var record = known ?? CredentialRecord()
        record.spec = command.spec
        record.revision = currentRevision.rawValue
        if known == nil {
            record.createdRevision = record.revision
            record.createdWall = entry.wallTime
        }
        if command.lifetimeMilliseconds > 0 {
            record.expiresAt = position.now.adding(milliseconds: command.lifetimeMilliseconds).microseconds
        }
        indexes.credentialChanged(key, from: present, to: record)
        tables.credentials.put(record, at: key, &entry.changes)
        return .done(count: 1)
    }

    mutating func apply(_ command: CredentialsRemoved) -> Outcome {
        guard command.ids.count <= limits.credentialsPerOwner,
            (command.ids + [command.expiredKey]).allSatisfy({ $0.utf8.count <= limits.credentialIDBytes })
        else { return .rejected(.invalid(field: "ids")) }
        guard command.loginsOf.utf8.count <= limits.identifierBytes else {
            return .rejected(.invalid(field: "logins_of"))
        }
        if !command.successor.isEmpty {
            guard case .key? = credential(tenant: entry.tenant, id: command.successor)?.record.spec.kind,
                !command.ids.contains(where: { Bytes.equal($0, command.successor) })
            else { return .rejected(.invalid(field: "successor")) }
        }
        revokeKeys(among: command.ids, successor: command.successor)
        if !command.expiredKey.isEmpty, revoked(.key, command.expiredKey, tenant: entry.tenant) == nil {
            recordRevocation(.key, command.expiredKey)
        }
        var removed: UInt64 = 0
        for id in command.ids where removeCredential(BytesKey([entry.tenant.utf8, id.utf8])) { removed += 1 }
        if !command.loginsOf.isEmpty { removed += removeCredentials(ownedBy: command.loginsOf, onlyLogins: true) }
        return .done(count: removed)
    }

    /// A logout stops nothing, so only API keys leave a revocation.
    mutating func revokeKeys(among ids: [String], successor: String = "") {
        for id in ids {
            guard case .key(let key)? = credential(tenant: entry.tenant, id: id)?.record.spec.kind else { continue }
            recordRevocation(.key, id, successor: successor)
            for queue in key.queues { recordRevocation(.queue, queue) }
        }
    }

    /// Of its owner the oldest login goes. A key is never taken from anybody.
    private mutating func makeRoom(for spec: CredentialSpec) -> Rejection? {
        guard !spec.owner.isEmpty else { return nil }
        let owned = credentials(tenant: entry.tenant, owner: spec.owner)
        guard owned.count >= limits.credentialsPerOwner else { return nil }
        guard let oldest = owned.first(where: { $0.record.spec.isLogin }) else {
            return .tooMany(limit: UInt64(limits.credentialsPerOwner))
        }
        removeCredential(BytesKey([entry.tenant.utf8, oldest.id.utf8]))
        return nil
    }

    /// An owner has a bounded number, so that this fits into one entry.
    @discardableResult
    mutating func removeCredentials(ownedBy owner: String, onlyLogins: Bool) -> UInt64 {
        let owned = credentials(tenant: entry.tenant, owner: owner).filter { $0.record.spec.isLogin || !onlyLogins }
        for credential in owned { removeCredential(BytesKey([entry.tenant.utf8, credential.id.utf8])) }
        return UInt64(owned.count)
    }

    /// True if it was there.
    @discardableResult
    mutating func removeCredential(_ key: BytesKey) -> Bool {
        guard let row = tables.credentials.remove(key, &entry.changes) else { return false }
        indexes.credentialChanged(key, from: row.record, to: nil)
        return true
    }

    private func problem(with command: CredentialPut) -> String? {
        let spec = command.spec
        if !(1...limits.credentialIDBytes).contains(command.id.utf8.count) { return "id" }
        if spec.owner.utf8.count > limits.identifierBytes { return "spec.owner" }
        if command.lifetimeMilliseconds > limits.credentialMilliseconds { return "lifetime_milliseconds" }
        switch spec.kind {
        case .login(let login):
            let isSound =
                !spec.owner.isEmpty && login.refreshSha256.count == StateHash.byteCount
                && (login.previousSha256.isEmpty || login.previousSha256.count == StateHash.byteCount)
                && login.address.utf8.count <= limits.addressBytes && login.client.utf8.count <= limits.addressBytes
                && login.salt.count <= StateHash.byteCount
            return isSound ? nil : "spec.login"
        case .key(let key):
            let isSound =
                !spec.owner.isEmpty && key.secretSha256.count == StateHash.byteCount
                && key.title.utf8.count <= limits.nameBytes && key.scopes.count <= limits.scopesPerKey
                && key.queues.count <= limits.queues && (key.team.isEmpty || TeamName.isValid(key.team))
                && (key.scopes + key.queues).allSatisfy { (1...limits.identifierBytes).contains($0.utf8.count) }
            return isSound ? nil : "spec.key"
        case .signingKey(let key):
            return spec.owner.isEmpty && (1...limits.publicKeyBytes).contains(key.jwk.utf8.count)
                ? nil : "spec.signing_key"
        case .spent: return nil
        case nil: return "spec.kind"
        }
    }
}

extension CredentialRecord {
    func isValid(at now: ClusterTime) -> Bool { expiresAt == 0 || expiresAt > now.microseconds }
}

extension CredentialSpec {
    fileprivate var isLogin: Bool {
        if case .login = kind { return true }
        return false
    }
}
