public import ClusterState
import Postgres
import Secrets
import SwiftProtobuf

extension ConversationStore {
    /// What PostgreSQL has under a name. `ClusterState.judge` decides what that means.
    public func archived(_ digest: ConversationDigest, in state: ClusterState) async throws -> ArchivedConversation {
        let statement = PostgresStatement(
            """
            SELECT c.name_digest, c.incarnation, c.mark, c.is_deleted, coalesce(r.kind, 0) AS kind, 0 AS number,
                r.key_id, r.data
            FROM conversations c LEFT JOIN conversation_rows r ON r.name_digest = $1 AND r.incarnation = c.incarnation
                AND r.kind <= \(ConversationRow.Kind.state.rawValue)
            WHERE c.name_digest = $1 ORDER BY r.kind
            """, [.bytea(digest.bytes)])
        let result = try await read([statement], in: state)[0]
        var archived = ArchivedConversation()
        guard let first = result.first else { return archived }
        archived.mark = try first.unsigned("mark")
        archived.incarnation = try first.unsigned("incarnation")
        if try first.decode("is_deleted") || state.isDeleted(incarnation: archived.incarnation, of: digest) {
            return archived
        }
        let values = try await result.decoded(ConversationRow.decode).opened(with: vault)
        guard values.count == 2 else { throw SecretError.damaged }
        archived.head = try values[0].decoded()
        archived.head.state = try values[1].decoded()
        return archived
    }

    /// Whether a name has a conversation. It needs no key.
    public func contains(_ digest: ConversationDigest, in state: ClusterState) async throws(StorageError) -> Bool {
        let statement = PostgresStatement(
            "SELECT incarnation FROM conversations WHERE name_digest = $1 AND NOT is_deleted", [.bytea(digest.bytes)])
        return try await read([statement], in: state)[0]
            .decoded { row throws(PostgresError) -> UInt64 in try row.unsigned("incarnation") }
            .contains { !state.isDeleted(incarnation: $0, of: digest) }
    }

    /// Where the turn of a task is stored.
    public func place(
        ofTurn task: TaskKey, in state: ClusterState
    ) async throws -> (digest: ConversationDigest, number: UInt64)? {
        let statement = PostgresStatement(
            """
            SELECT name_digest, incarnation, kind, number, NULL::text AS key_id FROM conversation_rows
            WHERE task_id = $1 AND tenant = $2 AND key_id IS NOT NULL ORDER BY incarnation DESC LIMIT 1
            """, [.text(task.id), .text(task.tenant.storable)])
        return try await read([statement], in: state)[0].decoded(ConversationRow.decode).first.map {
            ($0.digest, $0.number)
        }
    }

    /// History items from one end of a range. They end before a missing one, or with the one that reaches `bytes`.
    public func items(
        _ numbers: Range<UInt64>, newestFirst: Bool = false, bytes: Int, of conversation: ConversationRecord,
        in state: ClusterState
    ) async throws -> [Payload] {
        let rows = try await rows(.item, numbers, newestFirst: newestFirst, bytes: bytes, of: conversation, in: state)
        let expected = newestFirst ? Array(numbers.reversed()) : Array(numbers)
        let adjacent: [ConversationRow] = zip(rows, expected).prefix { $0.number == $1 }.map { $0.0 }
        return try await adjacent.opened(with: vault).map { try $0.decoded() }
    }

    /// Turns, the newest first, up to the one that reaches `bytes`. A deleted turn has only its number.
    public func turns(
        _ numbers: Range<UInt64>, bytes: Int, of conversation: ConversationRecord, in state: ClusterState
    ) async throws -> [TurnRecord] {
        let rows = try await rows(.turn, numbers, newestFirst: true, bytes: bytes, of: conversation, in: state)
        return try zip(rows, await rows.opened(with: vault)).map { row, value in
            var turn: TurnRecord = try value.decoded()
            turn.number = UInt32(clamping: row.number)
            return turn
        }
    }

    private func rows(
        _ kind: ConversationRow.Kind, _ numbers: Range<UInt64>, newestFirst: Bool, bytes: Int,
        of conversation: ConversationRecord, in state: ClusterState
    ) async throws(StorageError) -> [ConversationRow] {
        guard !numbers.isEmpty else { return [] }
        let order = newestFirst ? "ORDER BY number DESC" : "ORDER BY number"
        let statement = PostgresStatement(
            """
            SELECT name_digest, incarnation, kind, number, key_id, data FROM (
                SELECT *, sum(length(data)) OVER (\(order) ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
                FROM conversation_rows
                WHERE name_digest = $1 AND incarnation = $2 AND kind = \(kind.rawValue) AND number >= $3 AND number < $4
            ) r WHERE coalesce(before, 0) < $5 \(order)
            """,
            [
                .bytea(conversation.digest.bytes), .unsigned(conversation.incarnation), .unsigned(numbers.lowerBound),
                .unsigned(numbers.upperBound), .int8(Int64(bytes)),
            ])
        return try await read([statement], in: state)[0].decoded(ConversationRow.decode)
    }

    // MARK: Gaps

    /// Which of the rows that have left the state are missing.
    public func gaps(of conversation: ConversationRecord, in state: ClusterState) async throws -> ConversationGaps {
        try Self.gaps(await read([Self.gapsStatement(conversation)], in: state)[0])
    }

    static func gapsStatement(_ conversation: ConversationRecord) -> PostgresStatement {
        PostgresStatement(
            """
            SELECT e.kind, lower(gap) AS gap_start, upper(gap) AS gap_end
            FROM (VALUES (\(ConversationRow.Kind.turn.rawValue), int8range(1, $3)),
                (\(ConversationRow.Kind.item.rawValue), int8range($4, greatest($4, $5)))) AS e (kind, numbers),
                unnest(multirange(e.numbers) - coalesce((
                    SELECT range_agg(int8range(number, number + 1)) FROM conversation_rows
                    WHERE name_digest = $1 AND incarnation = $2 AND kind = e.kind), '{}')) AS gap
            ORDER BY 2
            """,
            [
                .bytea(conversation.digest.bytes), .unsigned(conversation.incarnation),
                .unsigned(conversation.firstResidentTurn),
                .unsigned(conversation.historyStart), .unsigned(conversation.firstResidentItem),
            ])
    }

    static func gaps(_ rows: PostgresRows) throws -> ConversationGaps {
        var gaps = ConversationGaps()
        for row in rows {
            var gap = HistoryGap()
            gap.start = try row.unsigned("gap_start")
            gap.end = try row.unsigned("gap_end")
            if try row.decode("kind") == ConversationRow.Kind.turn.rawValue {
                gaps.turnsEnd = gap.end
            } else if gaps.items.count < ConversationLimits.historyGaps {
                gaps.items.append(gap)
            } else {
                gaps.items[gaps.items.count - 1].end = gap.end
            }
        }
        return gaps
    }
}
