import Postgres
import Telemetry

/// The tables `write_receipts` and `write_losses`.
struct WriteReceipts: Sendable {
    struct Key: Hashable, Sendable {
        let writer: String
        let kind: WriteKind

        fileprivate var values: [PostgresValue] { [.text(writer), .text(kind.rawValue)] }
    }

    struct Numbers: Sendable {
        var stored = RangeSet<Int64>()
        var lost = RangeSet<Int64>()

        var settled: RangeSet<Int64> { stored.union(lost) }
    }

    private static let timeout = Duration.seconds(10)

    let pool: PostgresPool
    let cluster: ClusterIdentity

    /// It is the last statement of its transaction, because it locks a row that the node's other writes need.
    static func adding(_ numbers: Range<Int64>, to key: Key) -> PostgresStatement {
        PostgresStatement(
            """
            INSERT INTO write_receipts AS known VALUES ($1, $2, int8multirange(int8range($3, $4)))
            ON CONFLICT (writer, kind) DO UPDATE SET numbers = known.numbers + excluded.numbers
            """, key.values + [.int8(numbers.lowerBound), .int8(numbers.upperBound)])
    }

    func numbers(of writers: [String]) async throws(StorageError) -> [Key: Numbers] {
        let found = try await rows(
            """
            SELECT writer, kind, lower(part) AS low, upper(part) AS high, false AS is_lost
            FROM write_receipts, unnest(numbers) AS part WHERE writer = ANY ($1)
            UNION ALL
            SELECT writer, kind, first_number, first_number + items, true FROM write_losses WHERE writer = ANY ($1)
            """, [.textArray(writers)])
        var numbers: [Key: Numbers] = [:]
        do throws(PostgresError) {
            for row in found {
                guard let kind = WriteKind(rawValue: try row.decode("kind")) else { continue }
                let key = Key(writer: try row.decode("writer"), kind: kind)
                let low: Int64 = try row.decode("low")
                let high: Int64 = try row.decode("high")
                if try row.decode("is_lost", as: Bool.self) {
                    numbers[key, default: Numbers()].lost.insert(contentsOf: low..<max(low, high))
                } else {
                    numbers[key, default: Numbers()].stored.insert(contentsOf: low..<high)
                }
            }
        } catch {
            throw StorageError(error)
        }
        return numbers
    }

    /// Returns the number of items that no other node has marked meanwhile.
    func markLost(_ spans: [WriteSpan], of key: Key) async throws(StorageError) -> Int {
        let columns: [PostgresValue] = [
            .int8Array(spans.map(\.numbers.lowerBound)), .int8Array(spans.map { Int64($0.numbers.count) }),
            .array(.timestamptz, spans.map { PostgresValue.timestamptz($0.period.lowerBound) }),
            .array(.timestamptz, spans.map { PostgresValue.timestamptz($0.period.upperBound) }),
        ]
        let inserted = try await rows(
            """
            INSERT INTO write_losses SELECT $1::text, $2::text, * FROM unnest($3, $4, $5, $6)
            ON CONFLICT DO NOTHING RETURNING items
            """, key.values + columns)
        return try inserted.decoded { row throws(PostgresError) -> Int in try row.decode("items") }.reduce(0, +)
    }

    /// Removes the marks of a writer that was only unreachable, and has written items again since.
    func unmarkStored(of key: Key) async throws(StorageError) {
        _ = try await rows(
            """
            DELETE FROM write_losses l USING write_receipts r
            WHERE l.writer = $1 AND l.kind = $2 AND (r.writer, r.kind) = (l.writer, l.kind)
                AND r.numbers @> int8range(l.first_number, l.first_number + l.items)
            """, key.values)
    }

    func hasLoss(of kind: WriteKind, from: WallTime?, until: WallTime?) async throws(StorageError) -> Bool {
        try await !rows(
            """
            SELECT 1 FROM write_losses WHERE kind IN ($1, '\(WriteKind.unreported.rawValue)')
                AND coalesce(lost_until >= $2::timestamptz, true)
                AND coalesce(lost_from <= $3::timestamptz, true) LIMIT 1
            """, [.text(kind.rawValue), .timestamptz(from), .timestamptz(until)]
        ).isEmpty
    }

    /// A value that changes whenever the database may have gone back: with a loaded dump, another server or a restart.
    /// A restored disk snapshot cannot be distinguished from a restart.
    func timeline() async throws(StorageError) -> String? {
        do throws(PostgresError) {
            return try await pool.query(
                "SELECT concat_ws('/', extract(epoch FROM pg_postmaster_start_time()), to_regclass('projection')::oid)",
                [], operation: "receipts", timeout: Self.timeout
            )[0].decode(at: 0) as String
        } catch {
            throw StorageError(error)
        }
    }

    func rows(_ sql: String, _ values: [PostgresValue]) async throws(StorageError) -> PostgresRows {
        try await pool.rows(PostgresStatement(sql, values), of: cluster, operation: "receipts", timeout: Self.timeout)
    }
}
