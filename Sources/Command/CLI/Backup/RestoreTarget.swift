import ClusterState
import Logging
import Node
import Postgres
import Storage

/// The node and the database that a backup is restored to. Only reads.
struct RestoreTarget {
    struct Findings {
        /// In which the cluster goes on. The database may have seen a later one than the backup.
        var generation: UInt16
        /// The audit records of the changes since the backup, which the restore undoes.
        var undone: [String] = []
        /// The tasks of the backup that have changed since.
        var laterOutcomes: [LaterOutcome] = []
    }

    /// The schema of PostgreSQL ends here.
    private static let lastGeneration = UInt16(Int16.max)

    let backup: ClusterState
    let node: NodeConfiguration
    let allowsMissingHistory: Bool
    let allowsConnectedNodes: Bool

    /// Throws unless the three belong together.
    func check() async throws(CommandFailure) -> Findings {
        guard backup.clusterID == node.clusterID else {
            throw refusal(
                "the backup belongs to cluster \(backup.clusterID ?? "none"), but cluster.id is \(node.clusterID)")
        }
        guard let url = node.postgresOwner ?? node.postgres else { return Findings(generation: try generation(nil)) }
        let pool = PostgresPool(
            configuration: try CommandFailure.reporting { try PostgresConfiguration(connectionString: url) },
            connections: 1, logger: Logger(label: "amas.restore") { _ in SwiftLogNoOpLogHandler() })
        let findings: Result<Findings, CommandFailure>
        do {
            findings = .success(try await check(pool))
        } catch {
            findings = .failure(
                error as? CommandFailure ?? refusal("cannot compare PostgreSQL with the backup: \(error)"))
        }
        await pool.close()
        return try findings.get()
    }

    private func check(_ pool: PostgresPool) async throws -> Findings {
        let sessions = try await NodeSessions.count(in: pool)
        let database = try await ProjectionPosition.read(from: pool)
        var findings = Findings(generation: try generation(database))
        guard sessions == 0 || allowsConnectedNodes else {
            throw refusal(
                """
                nodes have \(sessions) open connections to this database, and the restored node would lock their \
                cluster out of it. To test a backup, use a separate database. If that cluster's voters are lost, pass \
                --allow-connected-nodes
                """
            )
        }
        if let database {
            findings.laterOutcomes = try await LaterOutcome.read(after: backup, from: pool, of: database.cluster)
            findings.undone = try await AuditQueries(pool: pool).undoneChanges(
                afterRecord: backup.auditHead.number, generation: backup.generation, keeping: findings.laterOutcomes,
                of: database.cluster)
        }
        return findings
    }

    private func generation(_ database: ProjectionPosition?) throws(CommandFailure) -> UInt16 {
        if let other = database?.cluster.clusterID, other != node.clusterID {
            throw refusal("PostgreSQL belongs to cluster \(other), but the backup belongs to \(node.clusterID)")
        }
        let watermark = database?.watermark ?? .zero
        guard watermark >= backup.projectedThrough || allowsMissingHistory else {
            throw refusal(
                """
                PostgreSQL is at revision \(watermark), but the backup needs \(backup.projectedThrough): restore a \
                dump started after the backup first, or accept the loss of that history with --allow-missing-history
                """
            )
        }
        let generation = max(backup.generation, database?.cluster.generation ?? 0)
        guard generation < Self.lastGeneration else {
            throw refusal("generation \(generation) is the highest possible")
        }
        return generation + 1
    }

    private func refusal(_ reason: String) -> CommandFailure { CommandFailure(code: .failed, message: reason) }
}

extension RestoreTarget.Findings {
    /// For people; nil if nothing is undone.
    var table: String? {
        guard !undone.isEmpty else { return nil }
        let rows = undone.map { line in
            func member(_ name: String) -> String { AuditLine.member(name, of: line) ?? "" }
            let time = UTCTime.text((Int(member("time_us")) ?? 0) / 1_000_000)
            return ["undone", time] + ["actor", "action", "resource"].map(member)
        }
        return Terminal.table(rows)
    }
}
