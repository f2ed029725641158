public import ClusterState
import Postgres
public import Secrets

extension ConversationStore {
    public struct ResealedPage: Sendable {
        public fileprivate(set) var count = 0
        public fileprivate(set) var failures: [(digest: ConversationDigest, cause: SecretError)] = []
        /// Where the next page starts; nil after the last one.
        public fileprivate(set) var next: String?
    }

    private static let resealedRows = 1_000
    private static let resealedBytes = 2 << 20

    /// The number of rows that each key seals. An empty ID stands for rows that are not encrypted.
    public func sealedRows(in state: ClusterState) async throws(StorageError) -> [(keyID: String, count: Int)] {
        let statement = PostgresStatement(
            "SELECT key_id, count(*) AS total FROM conversation_rows WHERE key_id IS NOT NULL GROUP BY key_id")
        return try await read([statement], in: state, timeout: Self.writeTimeout)[0]
            .decoded { row throws(PostgresError) in (try row.decode("key_id"), try row.decode("total")) }
    }

    /// Re-encrypts one page of the rows whose key is not `keyID`. It skips a row that has changed meanwhile.
    /// - Parameter cursor: the `next` of the previous page. Any other text starts at the first row.
    public func reseal(after cursor: String, exceptKey keyID: String, in state: ClusterState) async throws
        -> ResealedPage
    {
        let examined = try await rows(after: cursor, exceptKey: keyID, in: state)
        var page = ResealedPage()
        page.next = examined.last.map { "\($0.digest).\($0.incarnation).\($0.kind.rawValue).\($0.number)" }
        let outdated = examined.filter { $0.content != nil }
        var plain: [ConversationRow] = []
        var former: [PostgresValue] = []
        for (var row, value) in zip(outdated, try await outdated.opened(with: vault)) {
            switch value {
            case .failure(let cause): page.failures.append((row.digest, cause))
            case .success(let bytes):
                former.append(.bytea(row.content?.bytes ?? []))
                row.content = SealedBytes(keyID: "", bytes: bytes)
                plain.append(row)
            }
        }
        guard !plain.isEmpty else { return page }
        let sealed = try await plain.sealed(with: vault)
        guard sealed[0].content?.keyID.isEmpty == false else { throw SecretError.noKeyring("the file is missing") }
        let statement = PostgresStatement(
            """
            UPDATE conversation_rows r SET key_id = n.key_id, data = n.data
            FROM unnest($1::bytea[], $2::bigint[], $3::bigint[], $4::bigint[], $5::text[], $6::bytea[], $7::bytea[])
                AS n (digest, incarnation, kind, number, key_id, data, former)
            WHERE (r.name_digest, r.incarnation, r.kind, r.number, r.data) = (n.digest, n.incarnation, n.kind, n.number, n.former)
            RETURNING true
            """, sealed.columns + [.array(.bytea, former)])
        page.count = try await change([statement], in: state)[0].count
        return page
    }

    /// A row that needs no reseal has no content.
    private func rows(
        after cursor: String, exceptKey keyID: String, in state: ClusterState
    ) async throws(StorageError) -> [ConversationRow] {
        let parts = cursor.split(separator: ".")
        let numbers: [PostgresValue] = parts.dropFirst().compactMap { Int64($0) }.map { .int8($0) }
        let isValid =
            numbers.count == 3 && parts[0].utf8.count == 2 * StateHash.byteCount
            && parts[0].allSatisfy { $0.isASCII && $0.isHexDigit }
        let start: [PostgresValue] =
            isValid ? [.text(String(parts[0]))] + numbers : [.text(""), .int8(0), .int8(0), .int8(0)]
        let statement = PostgresStatement(
            """
            SELECT name_digest, incarnation, kind, number, key_id, data FROM (
                SELECT *, sum(length(data)) OVER (
                    ORDER BY name_digest, incarnation, kind, number
                    ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
                FROM (
                    SELECT name_digest, incarnation, kind, number, nullif(key_id, $5) AS key_id,
                        CASE WHEN key_id <> $5 THEN data END AS data
                    FROM conversation_rows WHERE (name_digest, incarnation, kind, number) > (decode($1, 'hex'), $2, $3, $4)
                    ORDER BY 1, 2, 3, 4 LIMIT \(Self.resealedRows)) r
            ) r WHERE coalesce(before, 0) < \(Self.resealedBytes) ORDER BY 1, 2, 3, 4
            """, start + [.text(keyID)])
        return try await read([statement], in: state, timeout: Self.writeTimeout)[0].decoded(ConversationRow.decode)
    }
}
