import Foundation
import LoopbackServer
import Testing

/// With PostgreSQL, three nodes and load: `cluster/rehearse disaster`.
@Suite("amas backup")
struct BackupCommandTests {
    @Test("a node that never was a member goes on from a backup; no folder in use and no other cluster takes it")
    func restore() async throws {
        let nodes = try await TestNodes(2, founders: 1)
        let first = try nodes.serve(1)
        try await nodes.waitUntilReady([1: first])
        let task = #"{"title": "kept", "task_type": "code_analysis", "target": ".", "auto_execute": false}"#
        #expect(try await nodes.post(1, "/api/v1/tasks", task).status == 201)
        let file = nodes.folder + "/state.backup"
        // Nobody answers at the first.
        let made = try await nodes.client("backup", "create", file, urls: "\(nodes.url(2)),\(nodes.url(1))")
        try #require(made.code == 0, "\(made)")
        #expect(try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions] as? Int == 0o600)
        #expect(try await Binary.run("backup", "verify", file).output == made.output)
        #expect(try await nodes.client("backup", "create", file).error.contains("already exists"))
        #expect(try await Binary.run("backup", "create", nodes.folder, "--url", nodes.url(1)).code == 6)

        let restore = ["backup", "restore", file, "--config", nodes.file(2)]
        #expect(try await Binary.run(restore).error.contains("already belongs to node 2"))
        try FileManager.default.removeItem(atPath: nodes.folder + "/data2")
        #expect(try await Binary.run(restore + ["--set", "cluster.id=other"]).error.contains("cluster.id is other"))
        #expect(try await Binary.run(restore + ["--dry-run"]).code == 0)
        #expect(!FileManager.default.fileExists(atPath: nodes.folder + "/data2"))
        first.signal(SIGKILL)
        let restored = try await Binary.run(restore)
        try #require(restored.code == 0, "\(restored)")
        let second = try nodes.serve(2)
        defer { second.signal(SIGKILL) }
        try await nodes.waitUntilReady([2: second])
        #expect(try await nodes.get(2, "/api/v1/tasks").body.contains(#""title":"kept""#))
        #expect(try await nodes.get(2, "/api/v1/cluster").body.contains(#""generation":2"#))
    }

    @Test("a backup that ends too early leaves no file")
    func truncated() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respondAsAPI(200, headers: [], "AMAS backup 1\n")
            return .keep
        }
        defer { server.stop() }
        let folder = try makeFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let outcome = try await Binary.run("backup", "create", folder, "--url", server.url(""))
        #expect(outcome.code == 1 && outcome.error.contains("is truncated"), "\(outcome)")
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder) == [])
    }

    @Test("a backup that is killed leaves no draft")
    func killed() async throws {
        let journal = Journal<String>()
        let server = try LoopbackServer { connection, _ in
            journal.add("asked")
            _ = connection.waitForClose(seconds: 60)
            return .keep
        }
        defer { server.stop() }
        let folder = try makeFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let process = try BinaryProcess(["backup", "create", folder, "--url", server.url("")])
        try #require(await journal.has("asked"))
        process.signal(SIGKILL)
        _ = await process.wait()
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder) == [])
    }

    private func makeFolder() throws -> String {
        let folder = NSTemporaryDirectory() + "amas-backups-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        return folder
    }
}
