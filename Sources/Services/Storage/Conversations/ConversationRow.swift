import ClusterState
import Postgres
import Secrets
import SwiftProtobuf

/// A row of `conversation_rows`.
struct ConversationRow: Sendable {
    enum Kind: Int, Sendable {
        case head, state, turn, item
    }

    let digest: ConversationDigest
    let incarnation: UInt64
    let kind: Kind
    var number: UInt64 = 0
    var task: TaskKey?
    /// Nil for a deleted turn.
    var content: SealedBytes?

    /// Binds the ciphertext to its place.
    var context: String { "conversation/\(digest)/\(incarnation)/\(kind.rawValue)/\(number)" }

    static func decode(_ row: PostgresRow) throws(PostgresError) -> ConversationRow {
        guard let digest = ConversationDigest(bytes: try row.decode("name_digest", as: [UInt8].self)[...]),
            let kind = Kind(rawValue: try row.decode("kind"))
        else { throw .undecodable(column: "name_digest", .outOfRange) }
        var decoded = ConversationRow(
            digest: digest, incarnation: try row.unsigned("incarnation"), kind: kind, number: try row.unsigned("number")
        )
        if let keyID = try row.decode("key_id", as: String?.self) {
            decoded.content = SealedBytes(keyID: keyID, bytes: try row.decode("data"))
        }
        return decoded
    }
}

extension [ConversationRow] {
    /// The parameters `$1` to `$6`: the primary key, the key's ID and the data.
    var columns: [PostgresValue] {
        [
            .array(.bytea, map { .bytea($0.digest.bytes) }), .int8Array(map { Int64(clamping: $0.incarnation) }),
            .int8Array(map { Int64($0.kind.rawValue) }), .int8Array(map { Int64(clamping: $0.number) }),
            .array(.text, map { $0.content.map { .text($0.keyID) } ?? .null }),
            .array(.bytea, map { $0.content.map { .bytea($0.bytes) } ?? .null }),
        ]
    }

    /// Takes rows in plain text.
    func sealed(with vault: SecretVault) async throws(SecretError) -> [ConversationRow] {
        var rows = self
        let places = indices.filter { self[$0].content != nil }
        let sealed = try await vault.seal(places.map { (self[$0].content?.bytes ?? [], self[$0].context) })
        for (place, content) in zip(places, sealed) { rows[place].content = content }
        return rows
    }

    /// A deleted turn has no bytes.
    func opened(with vault: SecretVault) async throws(SecretError) -> [Result<[UInt8], SecretError>] {
        try await vault.open(map { ($0.content ?? SealedBytes(keyID: "", bytes: []), $0.context) })
    }
}

extension Result<[UInt8], SecretError> {
    func decoded<Value: ArchivedRow>() throws(SecretError) -> Value {
        guard let value = Value(archivedBytes: try get()) else { throw .damaged }
        return value
    }
}

extension PostgresValue {
    static func unsigned(_ number: UInt64) -> PostgresValue { .int8(Int64(clamping: number)) }
}
