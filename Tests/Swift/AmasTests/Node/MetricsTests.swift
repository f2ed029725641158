import Foundation
import Glibc
import Testing

/// That every documented family is exported, and no other, `observability/check` shows.
@Suite("Metrics of a node")
struct MetricsTests {
    @Test("a scrape says what runs, and what has happened")
    func scrape() async throws {
        // A database that is not there: its figures are, and the node is ready without it.
        let nodes = try await TestNodes(1, settings: "postgres: {url: \"postgresql://u@127.0.0.1:1/db\"}")
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let submitted = try await nodes.client("task", "submit", "--type", "code_analysis", "--target", ".", "--wait")
        #expect(submitted.code == 0, "\(submitted.error)")
        let text = try await nodes.get(1, "/metrics").body
        #expect(text.contains("amas_build_info{version=\"0.1.0\"} 1"))
        #expect(!text.split(separator: "\n").contains { !$0.hasPrefix("# HELP") && $0.contains("unknown") })
        #expect(text.contains("amas_task_executions_total{status=\"completed\"} 1\n"))
        #expect(text.contains("amas_task_duration_seconds_count{status=\"completed\"} 1\n"))
        #expect(text.contains("amas_raft_role{role=\"leader\"} 1\n"))
        #expect(text.contains("amas_state_rows{table=\"tasks\"} 1\n"))
        #expect(text.contains("amas_cluster_members{state=\"available\",role=\"voter\"} 1\n"))
        #expect(text.contains("amas_raft_messages_refused_total 0\n"))
        #expect(text.contains("amas_cluster_members{state=\"unreachable\",role=\"voter\"} 0\n"))
        #expect(text.contains("amas_raft_elections_total{result=\"won\"} 1\n"))
        #expect(text.contains("amas_raft_leader_changes_total{reason=\"first\"} 1\n"))
        #expect(text.contains("amas_raft_snapshots_total{op=\"install\",result=\"failed\"} 0\n"))
        #expect(text.contains("amas_task_assignments_total{result=\"assigned\"} 1\n"))
        #expect(text.contains("amas_forwarded_requests_total{result=\"ok\"} 0\n"))
        #expect(text.split(separator: "\n").count { $0.hasPrefix("amas_fsm_hash_info{") } == 1)
        let oldest = text.split(separator: "\n").first { $0.hasPrefix("amas_outbox_oldest_age_seconds ") }
        #expect(oldest.flatMap { Double($0.split(separator: " ")[1]) } ?? 0 > 0, "nothing takes what is in the outbox")
        #expect(text.contains("amas_db_connection_changes_total{change=\"refused\"}"))
    }

    @Test("while a node reads its log again it shows no part of it, and a task that ended before is not counted again")
    func restart() async throws {
        let nodes = try await TestNodes(1)
        let first = try nodes.serve(1)
        try await nodes.waitUntilReady([1: first])
        let submitted = try await nodes.client("task", "submit", "--type", "code_analysis", "--target", ".", "--wait")
        #expect(submitted.code == 0, "\(submitted.error)")
        first.signal(SIGKILL)
        _ = await first.wait()
        let second = try nodes.serve(1)
        var list: (status: Int, body: String)
        repeat {
            // Refused, or held until the node has all of it.
            list = try await nodes.get(1, "/api/v1/tasks?consistency=stale")
            #expect(list.status != 200 || list.body.contains("\"total\":1,"), "\(list)")
        } while list.status != 200
        try await nodes.waitUntilReady([1: second])
        let text = try await nodes.get(1, "/metrics").body
        #expect(text.contains("amas_tasks{status=\"completed\"} 1\n"))
        #expect(text.contains("amas_task_executions_total{status=\"completed\"} 0\n"))
        #expect(text.contains("amas_task_assignments_total{result=\"assigned\"} 0\n"))
    }

    @Test("a scrape does not end a node whose log is empty")
    func emptyLog() async throws {
        let nodes = try await TestNodes(3)
        let process = try nodes.serve(1)
        try #require(await TestNodes.eventually { try await nodes.get(1, "/api/v1/cluster").status == 200 })
        #expect(try await nodes.get(1, "/metrics").body.contains("\namas_raft_log_entries 0\n"), "\(process.error)")
    }

    @Test("metrics need the key")
    func access() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let curl = try BinaryProcess(
            ["-s", "-o", "/dev/null", "-w", "%{http_code}", nodes.url(1) + "/metrics"], executable: "/usr/bin/curl")
        _ = await curl.wait()
        #expect(curl.output == "401")
    }
}
