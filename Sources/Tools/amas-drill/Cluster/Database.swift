import Foundation
import Programs

/// A cluster's PostgreSQL, asked as its owner through `psql`.
struct Database: Sendable {
    let port: Int
    /// Keeps the password off the command line, and so out of errors and reports.
    private let environment: [String: String]

    init?(url: String) {
        guard let url = URLComponents(string: url), let host = url.host, let port = url.port else { return nil }
        self.port = port
        environment = [
            "PGHOST": host, "PGPORT": "\(port)", "PGUSER": url.user ?? "", "PGPASSWORD": url.password ?? "",
            "PGDATABASE": String(url.path.dropFirst()),
        ]
    }

    /// Runs each statement in a transaction of its own.
    /// - Parameter argument: what the statements read as `current_setting('drill.argument')`; a word without spaces.
    /// - Returns: the rows, one a line.
    /// - Throws: `Script.Failure`.
    @discardableResult
    func run(_ statements: String..., argument: String? = nil) async throws -> [Substring] {
        var environment = environment
        environment["PGOPTIONS"] = argument.map { "-c drill.argument=\($0)" }
        return try await Script.run(
            ["psql", "--no-psqlrc", "-At", "-v", "ON_ERROR_STOP=1"] + statements.flatMap { ["-c", $0] },
            environment: environment, timeout: Limits.script
        ).split(separator: "\n")
    }

    /// - Parameter prefix: of their titles; letters, digits and dashes.
    func tasks(titled prefix: String) async throws -> [StoredTask] {
        try await run(
            """
            SELECT json_build_object('task_id', task_id, 'title', title, 'status', status,
                'endings', (SELECT count(*) FROM task_events e WHERE (e.tenant, e.task_id) = (t.tenant, t.task_id)
                    AND kind IN ('task_completed', 'task_failed', 'task_cancelled')),
                'results', steps.results, 'head_start_seconds', coalesce(steps.head_start, 0))
            FROM tasks t, LATERAL (
                SELECT count(*) AS results,
                    max(x.duration_milliseconds / 1000.0 - extract(epoch FROM x.completed_at - x.started_at)) AS head_start
                FROM task_executions x WHERE (x.tenant, x.task_id) = (t.tenant, t.task_id) AND x.status = 'completed'
            ) steps
            WHERE starts_with(title, current_setting('drill.argument'))
            """, argument: prefix
        ).map { try JSON.decode(StoredTask.self, from: Data($0.utf8)) }
    }
}
