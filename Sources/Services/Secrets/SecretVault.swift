public import ClusterState
public import Egress
import FoundationEssentials
import SwiftProtobuf
import Threads

public enum SecretError: Error, Sendable, Equatable, CustomStringConvertible {
    case noKeyring(String)
    case unknownKey(String)
    case damaged

    public var description: String {
        switch self {
        case .noKeyring(let reason): "this node has no usable keyring (secrets.keyring_file): \(reason)"
        case .unknownKey(let id): "this node's keyring lacks the key \(id); all nodes need the same keyring"
        case .damaged: "the stored value fails authentication; if it is a secret, set it again"
        }
    }
}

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
/// `KeyringInventory` and `Resealer` must know every place that stores a sealed value.
public struct SecretVault: Sendable {
    private static let threads = BlockingThreads(name: "amas-keyring", threads: 1, waiting: 1_024)

    public let activity = KeyActivity()
    private let keyringFile: String

    public init(keyringFile: String) { self.keyringFile = keyringFile }

    /// Sets the record's key and ciphertext. The value is bound to the tenant, the name and the record's origin.
    public func seal(
        _ value: Secret, in record: inout SecretRecord, tenant: String, name: String
    ) async throws(SecretError) {
        let sealed = try await encrypt(Array(value.reveal().utf8), context: Self.context(record, tenant, name))
        record.keyID = sealed.keyID
        record.sealed = Data(sealed.bytes)
    }

    public func open(_ record: SecretRecord, tenant: String, name: String) async throws(SecretError) -> Secret {
        let plain = try await keyring()
            .open(Array(record.sealed), keyID: record.keyID, context: Self.context(record, tenant, name))
        return Secret(String(decoding: plain, as: UTF8.self))
    }

    /// Seals the record's value again with the first key.
    public func reseal(_ record: inout SecretRecord, tenant: String, name: String) async throws(SecretError) {
        let value = try await open(record, tenant: tenant, name: name)
        try await seal(value, in: &record, tenant: tenant, name: name)
    }

    /// Seals bytes that are stored outside the state. Without a keyring file they stay as they are.
    public func seal(_ plain: [UInt8], context: String) async throws(SecretError) -> SealedBytes {
        guard await hasKeyring else { return SealedBytes(keyID: "", bytes: plain) }
        return try await encrypt(plain, context: Array(context.utf8))
    }

    public func open(_ sealed: SealedBytes, context: String) async throws(SecretError) -> [UInt8] {
        guard !sealed.keyID.isEmpty else { return sealed.bytes }
        return try await keyring().open(sealed.bytes, keyID: sealed.keyID, context: Array(context.utf8))
    }

    /// Seals many values with one read of the keyring.
    public func seal(_ values: [(plain: [UInt8], context: String)]) async throws(SecretError) -> [SealedBytes] {
        guard await hasKeyring else { return values.map { SealedBytes(keyID: "", bytes: $0.plain) } }
        let keyring = try await keyring()
        return values.map { value in
            let (keyID, bytes) = keyring.seal(value.plain, context: Array(value.context.utf8))
            activity.recordUse(of: keyID)
            return SealedBytes(keyID: keyID, bytes: bytes)
        }
    }

    /// Opens many values with one read of the keyring. Each can fail by itself.
    public func open(
        _ values: [(sealed: SealedBytes, context: String)]
    ) async throws(SecretError) -> [Result<[UInt8], SecretError>] {
        guard values.contains(where: { !$0.sealed.keyID.isEmpty }) else {
            return values.map { .success($0.sealed.bytes) }
        }
        let keyring = try await keyring()
        return values.map { sealed, context in
            Result { () throws(SecretError) -> [UInt8] in
                guard !sealed.keyID.isEmpty else { return sealed.bytes }
                return try keyring.open(sealed.bytes, keyID: sealed.keyID, context: Array(context.utf8))
            }
        }
    }

    /// Seals the same value with the first key. Unlike `seal`, it fails without a keyring file.
    public func reseal(_ sealed: SealedBytes, context: String) async throws(SecretError) -> SealedBytes {
        try await encrypt(try await open(sealed, context: context), context: Array(context.utf8))
    }

    /// The IDs of the keys, starting with the one that seals. Empty without a keyring file.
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
        let (keyID, bytes) = try await keyring().seal(plain, context: context)
        activity.recordUse(of: keyID)
        return SealedBytes(keyID: keyID, bytes: bytes)
    }

    /// True also if the check could not run, so that nothing is stored unencrypted by mistake.
    private var hasKeyring: Bool {
        get async { await Self.threads.run { FileManager.default.fileExists(atPath: keyringFile) } ?? true }
    }

    private func keyring() async throws(SecretError) -> Keyring {
        let text = await Self.threads.run { try? String(contentsOfFile: keyringFile, encoding: .utf8) }
        guard let text else { throw .noKeyring("the file is missing or unreadable") }
        return try Keyring(text: text)
    }
}
