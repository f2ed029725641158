import Logging
import Node
import Postgres
import Storage

/// Connects to a node's database and checks its version, encoding and privileges.
enum DatabaseCheckup {
    static func findings(of configuration: NodeConfiguration) async -> [Finding] {
        guard let url = configuration.postgres else { return [] }
        guard let owner = configuration.postgresOwner else {
            return await findings("postgres.url", url, migrates: true)
        }
        let service = await findings("postgres.url", url, migrates: false)
        return await service + findings("postgres.owner_url", owner, migrates: true)
    }

    private static func findings(_ setting: String, _ url: String, migrates: Bool) async -> [Finding] {
        guard let settings = try? PostgresConfiguration(connectionString: url) else { return [] }
        let logger = Logger(label: "doctor") { _ in SwiftLogNoOpLogHandler() }
        let pool = PostgresPool(configuration: settings, connections: 1, logger: logger)
        let findings: [Finding]
        do throws(StorageError) {
            let found = try await DatabaseRequirements(of: pool)
            findings = (migrates ? [found.encodingFault, found.privilegeFault] : []).compactMap { fault in
                fault.map { Finding(subject: setting, problem: $0.problem, advice: $0.advice) }
            }
        } catch {
            findings = [
                Finding(
                    subject: setting, problem: "cannot use the database: \(error)",
                    advice: "check the connection string, and that PostgreSQL 14 or later is running")
            ]
        }
        await pool.close()
        return findings
    }
}
