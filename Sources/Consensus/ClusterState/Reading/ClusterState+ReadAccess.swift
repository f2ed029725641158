import FoundationEssentials
import Raft

/// A user of the cluster.
public struct UserView: Sendable {
    /// Unique for ever: also what a removed user was called.
    public let name: String
    public let record: UserRecord

    public var revision: Revision { Revision(rawValue: record.revision) }
}

/// A credential, without any secret.
public struct CredentialView: Sendable {
    public let id: String
    public let record: CredentialRecord

    public var revision: Revision { Revision(rawValue: record.revision) }
}

/// Where the audit chain ends.
public struct AuditHead: Sendable, Equatable {
    /// Of the last record; 0 before the first.
    public let number: UInt64
    /// 32 bytes.
    public let hash: [UInt8]
    /// PostgreSQL has all up to this one, but for those that were dropped because too many waited for it
    /// (`Limits.auditRecords`).
    public let persistedNumber: UInt64
}

extension ClusterState {
    /// Nil for one that nobody has made, and for one that was removed.
    public func user(tenant: String, name: String) -> UserView? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, name.utf8.count <= limits.identifierBytes,
            let record = tables.users[BytesKey([tenant.utf8, name.utf8])], !record.isRemoved
        else { return nil }
        return UserView(name: name, record: record)
    }

    /// In the order of their names.
    public func users(tenant: String) -> [UserView] {
        userRows(tenant: tenant).compactMap { $0.record.isRemoved ? nil : UserView(name: $0.name, record: $0.record) }
    }

    /// Everybody who is or was a user, in the order of their names: what somebody has made stays after the removal.
    public func userNames(tenant: String) -> [String] { userRows(tenant: tenant).map { $0.name } }

    private func userRows(tenant: String) -> [(name: String, record: UserRecord)] {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes else { return [] }
        let start = BytesKey([tenant.utf8, "".utf8])
        return tables.users.rows.from(start).lazy.prefix { $0.key.bytes.starts(with: start.bytes) }.map { row in
            (
                name: String(decoding: row.key.bytes.dropFirst(start.bytes.count), as: UTF8.self),
                record: row.value.record
            )
        }
    }

    /// The user whom an identity provider calls so.
    public func user(tenant: String, issuer: String, subject: String) -> UserView? {
        userName(tenant: tenant, issuer: issuer, subject: subject).flatMap { user(tenant: tenant, name: $0) }
    }

    /// Whether the user whom an identity provider calls so was removed.
    public func isRemoved(tenant: String, issuer: String, subject: String) -> Bool {
        guard let name = userName(tenant: tenant, issuer: issuer, subject: subject) else { return false }
        return user(tenant: tenant, name: name) == nil
    }

    private func userName(tenant: String, issuer: String, subject: String) -> String? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, issuer.utf8.count <= limits.principalBytes,
            subject.utf8.count <= limits.principalBytes
        else { return nil }
        return indexes.identities[BytesKey([tenant.utf8, issuer.utf8, subject.utf8])]
    }

    /// Whether anybody was ever made a user, removed ones included.
    public var hasUsers: Bool { !tables.users.isEmpty }

    /// Nil for one that is not there or no longer valid.
    public func credential(tenant: String, id: String) -> CredentialView? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, id.utf8.count <= limits.credentialIDBytes,
            let record = tables.credentials[BytesKey([tenant.utf8, id.utf8])], record.isValid(at: position.now)
        else { return nil }
        return CredentialView(id: id, record: record)
    }

    /// A user's, the oldest first; with an empty name those of the nodes.
    public func credentials(tenant: String, owner: String) -> [CredentialView] {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, owner.utf8.count <= limits.identifierBytes
        else { return [] }
        let bound = BytesKey([tenant.utf8, owner.utf8])
        return indexes.owned.from(OwnedKey(owner: bound, revision: 0, credential: nil)).prefix { $0.owner == bound }
            .compactMap { owned in
                owned.credential?.tenantAndName.flatMap { credential(tenant: tenant, id: $0.name) }
            }
    }

    public var auditHead: AuditHead {
        let chain = tables.auditChain[SingleKey()]
        return AuditHead(
            number: chain?.number ?? 0, hash: chain.map { [UInt8]($0.hash) } ?? StateHash.zero.bytes,
            persistedNumber: chain?.persistedNumber ?? 0)
    }

    /// Records that PostgreSQL may not have, from a number on, in order.
    public func auditRecords(from number: UInt64, limit: Int) -> [(number: UInt64, record: AuditRecord)] {
        tables.audit.from(NumberKey(number)).prefix(limit).map { ($0.key.value, $0.value.record) }
    }
}
