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
