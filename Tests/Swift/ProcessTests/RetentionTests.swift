import JSON
import LoopbackClient
import Testing

extension ProcessTests {
    @Test("SQL sees users, keys, agents and settings without secrets; tasks are deleted during an outage and by age")
    func tablesAndRetention() async throws {
        try await ClusterProcesses.run { cluster in
            @discardableResult
            func call(_ method: String, _ path: String, _ body: String? = nil, key: String? = nil) async throws
                -> HTTPReply
            {
                let headers = ["Prefer": "wait=60"]
                return try await cluster.request(
                    cluster.ports[0], method, "/api/v1" + path, headers, body: body, key: key ?? cluster.token)
            }
            func expect(_ sql: String, _ rows: [String]) async throws {
                try await until(sql) { (try? await cluster.query(sql)) == rows }
            }
            try await cluster.makeUser("ann", roles: ["user"])
            let login = try await cluster.logIn("ann")
            let key = try await call("POST", "/auth/api-keys", #"{"title":"ci","scopes":["task:read"]}"#, key: login)
            let agent = #"{"name":"Notes","prompt":"What is left?","tools":["markers"],"task_types":["notes"]}"#
            #expect(try await [key.status, call("POST", "/agents", agent).status] == [201, 201])
            var ids: [String] = []
            for number in 0..<3 {
                ids.append(
                    try #require(
                        try await call("POST", "/tasks", Load.small(number), key: login).json["task_id"]?.stringValue))
            }
            try await expect(
                "SELECT username, roles, title, scopes FROM users JOIN api_keys USING (username)",
                ["ann|{user}|ci|{task:read}"])
            try await expect(
                "SELECT count(*) FILTER (WHERE is_builtin), max(name) FILTER (WHERE version = 1) FROM agents",
                ["12|Notes"])
            try await expect("SELECT username, count(*) FROM notifications GROUP BY 1", ["ann|3"])
            let dump = try await cluster.query("SELECT u::text FROM users u UNION ALL SELECT k::text FROM api_keys k")
                .joined()
            let secret = try #require(key.json["key"]?.stringValue)
            #expect(!dump.contains("$") && !dump.contains(secret), "\(dump)")

            try await cluster.killDatabase()
            #expect(try await call("DELETE", "/tasks/\(ids[0])", key: login).status == 204)
            #expect(try await call("GET", "/tasks/\(ids[0])").status == 404)
            try await cluster.kill(try await cluster.leader(), "KILL")
            try await cluster.startAgain()
            try await cluster.waitUntilReady()
            try await expect("SELECT task_id, deleted_by FROM task_deletions", ["\(ids[0])|ann"])

            _ = try await cluster.query(
                "UPDATE tasks SET completed_at = now() - interval '3 days' WHERE task_id = '\(ids[1])'")
            #expect(try await call("PATCH", "/cluster/settings", #"{"task_retention_days":2}"#).status == 200)
            try await expect("SELECT task_id FROM tasks UNION SELECT task_id FROM task_events", [ids[2]])
            try await expect("SELECT value FROM system_config WHERE key = 'task_retention_days'", ["2"])
            try await expect("SELECT tasks FROM task_counts WHERE created_by = '' AND agent = ''", ["1"])
            #expect(try await call("DELETE", "/users/ann").status == 204)
            try await expect(
                "SELECT count(*) FROM users FULL JOIN api_keys USING (username) WHERE username = 'ann'", ["0"])
            #expect(try await call("GET", "/audit/verify").json["sound"] == .bool(true))
        }
    }
}
