import Raft

/// Who may use the cluster. What a role allows is for others to say; only that somebody can administer it is kept here.
extension ClusterState {
    /// The role that the last user who has it cannot lose.
    public static var administratorRole: String { "admin" }

    mutating func apply(_ command: UserPut) -> Outcome {
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        let key = BytesKey([entry.tenant.utf8, command.name.utf8])
        let known = tables.users[key]
        guard command.observedRevision == known?.revision ?? 0, known?.isRemoved != true else {
            return .rejected(known == nil ? .unknownUser : command.observedRevision == 0 ? .alreadyExists : .stale)
        }
        if let identity = command.spec.identity(tenant: entry.tenant), let other = indexes.identities[identity],
            !Bytes.equal(other, command.name)
        {
            return .rejected(.alreadyExists)
        }
        if known == nil, tables.users.count >= limits.users { return .rejected(.tooMany(limit: UInt64(limits.users))) }
        if let known, isLastAdministrator(known), !command.spec.isAdministrator { return .rejected(.lastAdministrator) }
        var record = known ?? UserRecord()
        record.spec = command.spec
        record.revision = currentRevision.rawValue
        record.updatedBy = command.requestedBy
        record.updatedWall = entry.wallTime
        if known == nil {
            record.createdBy = command.requestedBy
            record.createdWall = entry.wallTime
        }
        putUser(record, at: key, named: command.name)
        if command.endsLogins || command.spec.isDisabled { removeCredentials(ownedBy: command.name, onlyLogins: true) }
        return .done(count: 1)
    }

    mutating func apply(_ command: UserRemoved) -> Outcome {
        guard isUserName(command.name) else { return .rejected(.unknownUser) }
        if command.requestedBy.utf8.count > limits.principalBytes { return .rejected(.invalid(field: "requested_by")) }
        let key = BytesKey([entry.tenant.utf8, command.name.utf8])
        guard let known = tables.users[key], !known.isRemoved else { return .rejected(.unknownUser) }
        guard command.observedRevision == 0 || command.observedRevision == known.revision else {
            return .rejected(.stale)
        }
        if isLastAdministrator(known) { return .rejected(.lastAdministrator) }
        var record = UserRecord()
        record.isRemoved = true
        // Or their identity provider would bring them back as somebody new.
        record.spec.issuer = known.spec.issuer
        record.spec.subject = known.spec.subject
        record.revision = currentRevision.rawValue
        record.updatedBy = command.requestedBy
        record.updatedWall = entry.wallTime
        putUser(record, at: key, named: command.name)
        revokeKeys(among: credentials(tenant: entry.tenant, owner: command.name).map(\.id))
        removeCredentials(ownedBy: command.name, onlyLogins: false)
        return .done(count: 1)
    }

    private mutating func putUser(_ record: UserRecord, at key: BytesKey, named name: String) {
        if tables.users[key] != nil { startReview() }
        indexes.userChanged((entry.tenant, name), from: tables.users[key], to: record)
        tables.users.put(record, at: key, &entry.changes)
    }

    private func isLastAdministrator(_ record: UserRecord) -> Bool {
        record.spec.isAdministrator && indexes.administrators == 1
    }

    /// The field that is out of its range; nil if all are sound.
    private func problem(with command: UserPut) -> String? {
        let spec = command.spec
        if !isUserName(command.name) { return "name" }
        if command.requestedBy.utf8.count > limits.principalBytes { return "requested_by" }
        if spec.displayName.utf8.count > limits.nameBytes { return "spec.display_name" }
        if spec.email.utf8.count > limits.principalBytes { return "spec.email" }
        if spec.roles.count > limits.rolesPerUser
            || !spec.roles.allSatisfy({ (1...limits.identifierBytes).contains($0.utf8.count) })
        {
            return "spec.roles"
        }
        for teams in [spec.teams, spec.groupTeams] where teams.count > limits.teamsPerUser || !teams.allSatisfy(TeamName.isValid) {
            return "spec.teams"
        }
        if spec.passwordHash.utf8.count > limits.passwordHashBytes { return "spec.password_hash" }
        if spec.issuer.isEmpty != spec.subject.isEmpty || spec.issuer.utf8.count > limits.principalBytes
            || spec.subject.utf8.count > limits.principalBytes
        {
            return "spec.subject"
        }
        return nil
    }

    /// Visible ASCII without capitals: two names that look alike to people are not two users.
    private func isUserName(_ name: String) -> Bool {
        (1...limits.identifierBytes).contains(name.utf8.count)
            && name.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
                case UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"), UInt8(ascii: "+"), UInt8(ascii: "@"): true
                default: false
                }
            }
    }
}

extension UserSpec {
    /// Whether the user can administer the cluster now.
    var isAdministrator: Bool {
        !isDisabled && roles.contains { Bytes.equal($0, ClusterState.administratorRole) }
    }

    /// How an identity provider calls the user; nil if none vouches for them.
    func identity(tenant: String) -> BytesKey? {
        issuer.isEmpty ? nil : BytesKey([tenant.utf8, issuer.utf8, subject.utf8])
    }
}
