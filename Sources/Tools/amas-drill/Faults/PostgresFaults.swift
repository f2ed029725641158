struct PostgresDown: Fault {
    enum Mode: String, CaseIterable { case crash, stop }

    static let name = "postgres_down"
    static let summary = "PostgreSQL stops, and the rollback starts it; mode: crash (default) or stop"
    static let takesTargets = false
    let mode: Mode

    init(_ fields: Fields) throws { mode = try fields.choice("mode", default: .crash) }

    func inject(_ injection: Injection) async throws {
        injection.rollback.add { try await injection.cluster.script("postgres", "start") }
        try await injection.cluster.script("postgres", mode.rawValue)
    }
}

struct PostgresFailover: Fault {
    static let name = "postgres_failover"
    static let summary =
        "a streaming replica of PostgreSQL stops receiving; the rollback crashes the primary and promotes the replica"
    static let takesTargets = false

    /// The rows that the nodes must write again, although no task row depends on them.
    private static let rows = """
        SELECT concat_ws(' ', 'the journal entry', entry_id, 'of', task_id) FROM task_journal
        UNION ALL SELECT concat_ws(' ', 'the ledger row', call_id) FROM usage_calls
        UNION ALL SELECT concat_ws(' ', 'the file', file_id, sha256) FROM files
            WHERE sha256 IS NOT NULL AND kind <> 'checkpoint'
        """

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.cluster.script("postgres", "lag")
        let replicated = Set(try await injection.cluster.database.run(Self.rows))
        injection.rollback.add { try await promote(injection, replicated: replicated) }
    }

    private func promote(_ injection: Injection, replicated: Set<Substring>) async throws {
        let database = injection.cluster.database
        var missing: Set<Substring> = []
        try await wait(for: "rows that the replica lacks") {
            missing = Set(try await database.run(Self.rows))
            return !missing.isSubset(of: replicated)
        }
        injection.journal.note("the replica lacks at least \(missing.subtracting(replicated).count) rows")
        try await injection.cluster.script("postgres", "promote")
        let deadline = ContinuousClock.now + Limits.wait
        while !missing.isEmpty, ContinuousClock.now < deadline {
            try await Task.sleep(for: .seconds(1))
            missing.subtract(try await database.run(Self.rows))
        }
        for row in missing { injection.journal.violation(of: .lostAcknowledgements, "\(row) was not written again") }
    }
}

struct PostgresSlow: Fault {
    static let name = "postgres_slow"
    static let summary = "PostgreSQL responds over an impaired link; parameters as for impair"
    static let takesTargets = false
    let impairment: Impairment

    init(_ fields: Fields) throws { impairment = try Impairment(fields) }

    func inject(_ injection: Injection) async throws {
        try await injection.impair(["iif lo ipproto 6 sport \(injection.cluster.database.port)"], by: impairment)
    }
}

struct PostgresReadOnly: Fault {
    static let name = "postgres_read_only"
    static let summary = "PostgreSQL refuses writes, like a standby"
    static let takesTargets = false

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        @Sendable func setReadOnly(_ isOn: Bool) async throws {
            try await injection.cluster.database.run(
                "ALTER SYSTEM SET default_transaction_read_only = \(isOn)", "SELECT pg_reload_conf()")
        }
        injection.rollback.add { try await setReadOnly(false) }
        try await setReadOnly(true)
    }
}
