public import ClusterState
import Postgres
import Secrets
import SwiftProtobuf

extension ConversationStore {
    /// Writes a batch in one transaction, if PostgreSQL has exactly the mark that the batch follows.
    /// - Returns: the command that reports it.
    public func write(_ batch: ConversationBatch, of state: ClusterState) async throws -> ConversationsStored {
        let plain = await state.reading { state in
            Result { try batch.parts.flatMap { try Self.rows(of: $0, in: state) } }
        }
        let rows = try await plain.get().sealed(with: vault)
        let heads = batch.parts.filter(\.stored.includesHead).map(\.record)
        let checked = batch.parts.indices.filter {
            batch.parts[$0].stored.includesHead && batch.parts[$0].record.progress.needsCheck
        }
        let advance = PostgresStatement(
            "SELECT advance_conversation_archive($1, $2)::text",
            [.unsigned(batch.archive.through), .unsigned(batch.mark)])
        var writes =
            [advance, Self.ending(batch, in: state), Self.upserting(rows)]
            + Self.indexing(heads, mark: batch.mark, in: state)
        if state.machineVersion >= ClusterState.filesSince, !batch.ends.isEmpty {
            let owners = batch.ends.map { (label: $0.digest.description, before: $0.tombstone.incarnation) }
            writes.append(PostgresFiles.discardingAttachments(of: owners))
        }
        let results = try await change(writes + checked.map { Self.gapsStatement(batch.parts[$0].record) }, in: state)
        var command = batch.stored
        for (place, result) in zip(checked, results.dropFirst(writes.count)) {
            command.conversations[place].gaps = try Self.gaps(result)
        }
        return command
    }

    private static func rows(of part: ConversationBatch.Part, in state: ClusterState) throws -> [ConversationRow] {
        let digest = part.record.digest
        var rows: [ConversationRow] = []
        func add(_ kind: ConversationRow.Kind, _ number: UInt64, _ bytes: [UInt8]?, task: TaskKey? = nil) {
            rows.append(
                ConversationRow(
                    digest: digest, incarnation: part.record.incarnation, kind: kind, number: number, task: task,
                    content: bytes.map { SealedBytes(keyID: "", bytes: $0) }))
        }
        for (number, value) in part.items { add(.item, number, try state.inlined(value).archivedBytes) }
        for turn in part.turns {
            add(
                .turn, UInt64(turn.number), turn.task == nil ? nil : try state.inlined(turn).archivedBytes,
                task: turn.task)
        }
        if part.stored.includesHead {
            add(.head, 0, part.record.archivedBytes)
            add(.state, 0, try state.inlined(part.record.state).archivedBytes)
        }
        return rows
    }

    /// The task of a turn may have been deleted since the batch's state.
    private static func upserting(_ rows: [ConversationRow]) -> PostgresStatement {
        let tenants: [PostgresValue] = rows.map { $0.task.map { .text($0.tenant.storable) } ?? .null }
        let ids: [PostgresValue] = rows.map { $0.task.map { .text($0.id) } ?? .null }
        return PostgresStatement(
            """
            INSERT INTO conversation_rows AS r (name_digest, incarnation, kind, number, tenant, task_id, key_id, data)
            SELECT n.digest, n.incarnation, n.kind, n.number, n.tenant, n.task_id,
                CASE WHEN d.sequence IS NULL THEN n.key_id END, CASE WHEN d.sequence IS NULL THEN n.data END
            FROM unnest(
                $1::bytea[], $2::bigint[], $3::bigint[], $4::bigint[], $5::text[], $6::bytea[], $7::text[], $8::text[]
            ) AS n (digest, incarnation, kind, number, key_id, data, tenant, task_id) LEFT JOIN LATERAL (
                SELECT sequence FROM task_deletions WHERE tenant = n.tenant AND task_id = n.task_id LIMIT 1) d ON true
            ON CONFLICT (name_digest, incarnation, kind, number) DO UPDATE SET
                key_id = excluded.key_id, data = excluded.data, tenant = coalesce(excluded.tenant, r.tenant),
                task_id = coalesce(excluded.task_id, r.task_id)
            """, rows.columns + [.array(.text, tenants), .array(.text, ids)])
    }

    /// The columns that describe a conversation, in the version of the schema that the state uses.
    private static func detailColumns(in state: ClusterState) -> [String] {
        ["tenant", "agent", "owner_user", "owner_team", "revision", "expires_at"]
            + (state.supportsChats ? ["customer_digest", "is_failed", "key_digest"] : [])
    }

    private static func replacingName(in state: ClusterState) -> String {
        let columns = ["incarnation", "mark", "is_deleted"] + detailColumns(in: state)
        return "ON CONFLICT (name_digest) DO UPDATE SET "
            + columns.map { "\($0) = excluded.\($0)" }.joined(separator: ", ")
    }

    private static func ending(_ batch: ConversationBatch, in state: ClusterState) -> PostgresStatement {
        PostgresStatement(
            """
            WITH ended AS (SELECT * FROM unnest($1::bytea[], $2::bigint[], $3::text[]) AS e (digest, incarnation, actor)),
                queued AS (INSERT INTO conversation_erasures SELECT * FROM ended ON CONFLICT DO NOTHING)
            INSERT INTO conversations AS c (name_digest, incarnation, mark, is_deleted)
            SELECT digest, incarnation, $4, true FROM ended
            \(replacingName(in: state)) WHERE c.incarnation < excluded.incarnation
            """,
            [
                .array(.bytea, batch.ends.map { .bytea($0.digest.bytes) }),
                .int8Array(batch.ends.map { Int64(clamping: $0.tombstone.incarnation) }),
                .textArray(batch.ends.map(\.tombstone.deletedBy.storable)), .unsigned(batch.mark),
            ])
    }

    /// A head also erases the earlier incarnations of its name, in case PostgreSQL has lost their deletion.
    private static func indexing(_ heads: [ConversationRecord], mark: UInt64, in state: ClusterState)
        -> [PostgresStatement]
    {
        func numbers(_ value: (ConversationRecord) -> UInt64) -> PostgresValue {
            .int8Array(heads.map { Int64(clamping: value($0)) })
        }
        func texts(_ value: (ConversationRecord) -> String) -> PostgresValue {
            .textArray(heads.map { value($0).storable })
        }
        let keys: [PostgresValue] = [.array(.bytea, heads.map { .bytea($0.digest.bytes) }), numbers(\.incarnation)]
        var details: [PostgresValue] = [
            texts(\.tenant), texts(\.name.agent), texts(\.name.user), texts(\.name.team), numbers(\.revision),
            numbers(\.expiresAt), .unsigned(mark),
        ]
        if state.supportsChats {
            let customers: [PostgresValue] = heads.map {
                $0.customer.isEmpty ? .null : .bytea(Customer.digest(ofLabel: $0.customer, tenant: $0.tenant))
            }
            details += [.array(.bytea, customers), numbers { state.status(of: $0) == .failed ? 1 : 0 }]
            details.append(.array(.bytea, heads.map { .bytea(keyDigest($0.name.key, tenant: $0.tenant)) }))
        }
        let predecessors = """
            INSERT INTO conversation_erasures SELECT h.*, '' FROM unnest($1::bytea[], $2::bigint[]) AS h (digest, incarnation)
            WHERE (SELECT min(incarnation) FROM conversation_rows WHERE name_digest = h.digest) < h.incarnation
            ON CONFLICT DO NOTHING
            """
        let replacedHistory = """
            DELETE FROM conversation_rows WHERE ctid = ANY (ARRAY(
                SELECT r.ctid FROM unnest($1::bytea[], $2::bigint[], $3::bigint[]) AS h (digest, incarnation, start), LATERAL (
                    SELECT ctid FROM conversation_rows WHERE name_digest = h.digest AND incarnation = h.incarnation
                        AND kind = \(ConversationRow.Kind.item.rawValue) AND number < h.start OFFSET 0) r))
            """
        let names = """
            INSERT INTO conversations (
                name_digest, incarnation, \(detailColumns(in: state).joined(separator: ", ")), mark, is_deleted)
            SELECT *, $9, false FROM unnest(
                $1::bytea[], $2::bigint[], $3::text[], $4::text[], $5::text[], $6::text[], $7::bigint[], $8::bigint[]
                \(state.supportsChats ? ", $10::bytea[], $11::bigint[]::int[]::boolean[], $12::bytea[]" : ""))
            \(replacingName(in: state))
            """
        return [
            PostgresStatement(predecessors, keys), PostgresStatement(replacedHistory, keys + [numbers(\.historyStart)]),
            PostgresStatement(names, keys + details),
        ]
    }
}
