public import ClusterState
public import Egress
import FoundationEssentials
import SwiftProtobuf
import Threads

public struct SealedBytes: Sendable {
    /// Empty if the bytes are not encrypted.
    public let keyID: String
    public let bytes: [UInt8]

    public init(keyID: String, bytes: [UInt8]) {
        self.keyID = keyID
        self.bytes = bytes
    }
}

/// Seals and opens values. The keyring is read at each use, so a new key needs no restart.
///
/// It seals with the first key that every running member has. `KeyringInventory`, `KeyringMonitor` and `Resealer` must
/// know every place that stores a sealed value.
public struct SecretVault: Sendable {
    /// Returns the keys of the other running members, or nil if they are not known. It is given this node's key IDs.
    public typealias OtherMembers = @Sendable (_ ownKeyIDs: [String]) async -> [MemberKeys]?

    private static let missingFile = SecretError.noKeyring("the file is missing or unreadable")
    private static let threads = BlockingThreads(name: "amas-keyring", threads: 1, waiting: 1_024)

    public let activity = KeyActivity()
    private let keyringFile: String
    private let otherMembers: OtherMembers

    public init(keyringFile: String, otherMembers: @escaping OtherMembers = { _ in [] }) {
        self.keyringFile = keyringFile
        self.otherMembers = otherMembers
    }

    /// Sets the record's key and ciphertext. The value is bound to the tenant, the name and the record's origin.
    public func seal(
        _ value: Secret, in record: inout SecretRecord, tenant: String, name: String
    ) async throws(SecretError) {
        let sealed = try await encrypt(Array(value.reveal().utf8), context: Self.context(record, tenant, name))
        record.keyID = sealed.keyID
        record.sealed = Data(sealed.bytes)
    }

    public func open(_ record: SecretRecord, tenant: String, name: String) async throws(SecretError) -> Secret {
        let sealed = SealedBytes(keyID: record.keyID, bytes: Array(record.sealed))
        let plain = try await decrypt(sealed, context: Self.context(record, tenant, name))
        return Secret(String(decoding: plain, as: UTF8.self))
    }

    /// Seals the record's value again with the first key.
    public func reseal(_ record: inout SecretRecord, tenant: String, name: String) async throws(SecretError) {
        let value = try await open(record, tenant: tenant, name: name)
        try await seal(value, in: &record, tenant: tenant, name: name)
    }

    /// Seals bytes that are stored outside the state. If no running member has a keyring, they stay as they are.
    public func seal(_ plain: [UInt8], context: String) async throws(SecretError) -> SealedBytes {
        try await seal([(plain, context)])[0]
    }

    public func open(_ sealed: SealedBytes, context: String) async throws(SecretError) -> [UInt8] {
        guard !sealed.keyID.isEmpty else { return sealed.bytes }
        return try await decrypt(sealed, context: Array(context.utf8))
    }

    /// Seals many values with one read of the keyring.
    public func seal(_ values: [(plain: [UInt8], context: String)]) async throws(SecretError) -> [SealedBytes] {
        guard !values.isEmpty, let key = try await sealingKey() else {
            return values.map { SealedBytes(keyID: "", bytes: $0.plain) }
        }
        activity.recordUse(of: key.id)
        return values.map { key.seal($0.plain, context: Array($0.context.utf8)) }
    }

    /// Opens many values with one read of the keyring. Each can fail by itself.
    public func open(
        _ values: [(sealed: SealedBytes, context: String)]
    ) async throws(SecretError) -> [Result<[UInt8], SecretError>] {
        let needed = Set(values.map(\.sealed.keyID)).subtracting([""])
        guard !needed.isEmpty else { return values.map { .success($0.sealed.bytes) } }
        let (keyring, failures) = try await keyring(toOpen: needed)
        return values.map { sealed, context in
            Result { () throws(SecretError) -> [UInt8] in
                guard !sealed.keyID.isEmpty else { return sealed.bytes }
                if let failure = failures[sealed.keyID] { throw failure }
                return try keyring.open(sealed.bytes, keyID: sealed.keyID, context: Array(context.utf8))
            }
        }
    }

    /// Fails if a secret could not be sealed now. Call it before obtaining a value that cannot be obtained again.
    public func checkSealing() async throws(SecretError) {
        guard try await sealingKey() != nil else { throw Self.missingFile }
    }

    /// Seals the same value with the first key. Unlike `seal`, it fails without a keyring file.
    public func reseal(_ sealed: SealedBytes, context: String) async throws(SecretError) -> SealedBytes {
        try await encrypt(try await open(sealed, context: context), context: Array(context.utf8))
    }

    /// The IDs of the keys, in the order of the file. Empty without a keyring file.
    public func keyIDs() async throws(SecretError) -> [String] {
        guard await hasKeyring else { return [] }
        return try await keyring().keyIDs
    }

    /// One key for each key of the keyring, the newest first. They are the same on every node.
    public func derivedKeys(for purpose: String) async throws(SecretError) -> [[UInt8]] {
        try await keyring().derivedKeys(for: purpose)
    }

    private static func context(_ record: SecretRecord, _ tenant: String, _ name: String) -> [UInt8] {
        Array([tenant, name, record.origin].joined(separator: "\0").utf8)
    }

    private func encrypt(_ plain: [UInt8], context: [UInt8]) async throws(SecretError) -> SealedBytes {
        guard let key = try await sealingKey() else { throw Self.missingFile }
        activity.recordUse(of: key.id)
        return key.seal(plain, context: context)
    }

    private func decrypt(_ sealed: SealedBytes, context: [UInt8]) async throws(SecretError) -> [UInt8] {
        let (keyring, failures) = try await keyring(toOpen: [sealed.keyID])
        if let failure = failures[sealed.keyID] { throw failure }
        return try keyring.open(sealed.bytes, keyID: sealed.keyID, context: context)
    }

    /// The first key that every running member has. Nil if none of them has a keyring.
    private func sealingKey() async throws(SecretError) -> Keyring.Key? {
        let file = await hasKeyring ? await readKeyring() : nil
        let keys = (try? file?.get().keys) ?? []
        let keyIDs = keys.map(\.id)
        guard let others = await otherMembers(keyIDs) else { throw .membersUnknown }
        if let shared = others.firstSharedKey(of: keyIDs) { return keys.first { $0.id == shared } }
        let members = [MemberKeys(name: "this node", keyIDs: keyIDs)] + others
        guard !members.hasKeys else { throw .noSharedKey(members) }
        if case .failure(let error) = file { throw error }
        return nil
    }

    /// The keyring, and an error for each of the needed keys that it lacks and that another member may have.
    private func keyring(
        toOpen needed: Set<String>
    ) async throws(SecretError) -> (keyring: Keyring, failures: [String: SecretError]) {
        let file = await readKeyring()
        let keyIDs = (try? file.get().keyIDs) ?? []
        let missing = needed.subtracting(keyIDs)
        var failures: [String: SecretError] = [:]
        if !missing.isEmpty {
            let others = await otherMembers(keyIDs)
            for id in missing {
                let holder = others?.first { $0.keyIDs.contains(id) }
                failures[id] = others == nil ? .membersUnknown : holder.map { .keyOnOtherMember(id, member: $0.name) }
            }
        }
        switch file {
        case .success(let keyring): return (keyring, failures)
        case .failure(let error): throw failures.values.first ?? error
        }
    }

    /// True also if the check could not run, so that nothing is stored unencrypted by mistake.
    private var hasKeyring: Bool {
        get async { await Self.threads.run { FileManager.default.fileExists(atPath: keyringFile) } ?? true }
    }

    private func keyring() async throws(SecretError) -> Keyring { try await readKeyring().get() }

    private func readKeyring() async -> Result<Keyring, SecretError> {
        let text = await Self.threads.run { try? String(contentsOfFile: keyringFile, encoding: .utf8) }
        guard let text else { return .failure(Self.missingFile) }
        return Result { () throws(SecretError) in try Keyring(text: text) }
    }
}
