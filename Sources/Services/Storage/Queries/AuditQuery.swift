public import ClusterState
import Postgres
public import Telemetry

/// Which records of the audit chain, and in which order. Text is compared as bytes.
public struct AuditQuery: Sendable, Equatable {
    public enum Order: Sendable {
        case newestFirst
        case oldestFirst
    }

    public var order: Order
    /// 1 to 1,000.
    public var limit: Int
    /// Records that come behind this number in the order; all if nil.
    public var after: UInt64?
    /// Nil: of all tenants.
    public var tenant: String?
    public var actor: String?
    /// Such as `task.create`.
    public var action: String?
    public var resource: String?
    public var result: ActResultCode?
    /// Inclusive.
    public var from: WallTime?
    /// Exclusive.
    public var to: WallTime?

    public init(_ order: Order = .newestFirst, limit: Int = 100, after: UInt64? = nil) {
        self.order = order
        self.limit = limit
        self.after = after
    }

    /// What the filters say about a table `audit_logs` called `a`.
    private func conditions(_ sql: inout BoundSQL) -> [String] {
        var conditions: [String] = []
        let texts = [
            ("tenant", tenant), ("actor", actor), ("action", action), ("resource", resource), ("result", result?.name),
        ]
        for (column, text) in texts {
            if let text { conditions.append("a.\(column) = \(sql.bind(.text(text.storable)))") }
        }
        if let from { conditions.append("a.occurred_at >= \(sql.bind(.timestamptz(from.clamped)))") }
        if let to { conditions.append("a.occurred_at < \(sql.bind(.timestamptz(to.clamped)))") }
        return conditions
    }

    /// A page of the chain as it counts: each generation of the cluster has gone on where the one before was recovered,
    /// and what that had written beyond is no part of it. The text depends on which filters are set, never on values.
    func statement(generation: UInt16) -> PostgresStatement {
        var sql = BoundSQL()
        let newest = sql.bind(.int8(Int64(generation)))
        var conditions = conditions(&sql)
        if let after {
            let number = sql.bind(.int8(Int64(clamping: after)))
            conditions.append(
                """
                (a.generation, a.number) \(order == .newestFirst ? "<" : ">") (
                    coalesce((SELECT max(s.generation) FROM starts s WHERE s.number <= \(number)), 0), \(number))
                """)
        }
        let direction = order == .newestFirst ? "DESC" : "ASC"
        return PostgresStatement(
            """
            WITH starts AS MATERIALIZED (
                SELECT g.generation,
                    (SELECT min(b.number) FROM audit_logs b WHERE b.generation = g.generation) AS number
                FROM generate_series(0, \(newest)::integer) AS g (generation)
            )
            SELECT a.number, a.line, a.hash FROM audit_logs a
            WHERE a.generation <= \(newest)::integer AND a.number < coalesce(
                (SELECT min(s.number) FROM starts s WHERE s.generation > a.generation), 9223372036854775807)
                \(conditions.map { "AND \($0)" }.joined(separator: " "))
            ORDER BY a.generation \(direction), a.number \(direction) LIMIT \(sql.bind(.int8(Int64(limit))))
            """, sql.values)
    }
}

/// A record of the audit chain.
public struct StoredAuditRecord: Sendable, Equatable {
    /// From 1, without gaps.
    public let number: UInt64
    /// One JSON object; its bytes are what the hash is about.
    public let line: String
    /// SHA-256 of the hash before and the line, 32 bytes.
    public let hash: [UInt8]
}

extension StoredAuditRecord {
    init(_ row: PostgresRow) throws(PostgresError) {
        self.init(number: try row.unsigned("number"), line: try row.decode("line"), hash: try row.decode("hash"))
    }
}
