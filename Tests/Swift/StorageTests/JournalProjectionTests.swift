import ClusterState
import FoundationEssentials
import Logging
import Postgres
import Secrets
import Storage
import SwiftProtobuf
import TestSupport
import Testing

@Suite("Journals and resumes in PostgreSQL")
struct JournalProjectionTests {
    /// A worker stores a checkpoint and ends the task.
    private func work(on id: String, _ outcome: StepOutcomeCode, in log: inout LoggedState) throws {
        let lease = [log.state.revision.rawValue, 0, 0, 1].withUnsafeBytes { Data($0) }
        try log.request(
            .jobsClaimed(
                .with { ($0.queues, $0.worker, $0.timeoutMilliseconds, $0.leaseSha256) = (["q"], "w", 1, [lease]) }))
        var checkpoint = CheckpointSaved()
        (checkpoint.holder.taskID, checkpoint.holder.leaseSha256) = (id, lease)
        (checkpoint.name, checkpoint.value) = ("card", Payload(bytes: #"{"number":"4111"}"#.utf8))
        try log.request(.checkpointSaved(checkpoint))
        var command = JobReported()
        (command.leaseSha256, command.report.taskID, command.report.outcomeCode) = (lease, id, outcome)
        command.report.finish.outcomeCode = outcome == .completed ? .completed : .failed
        try log.request(.jobReported(command))
    }

    @Test("the journal is redacted, and unredacted values are sealed and last only while their task can be resumed")
    func privacy() async throws {
        let keyring = FileManager.default.temporaryDirectory.appending(path: "keyring-\(UUID())")
        try Data(String(repeating: "7", count: 64).utf8).write(to: keyring)
        defer { try? FileManager.default.removeItem(at: keyring) }
        var policy = JournalPolicy()
        policy.redact = { $0 == "4111" ? "[CARD]" : $0 }
        policy.vault = SecretVault(keyringFile: keyring.path)
        try await Database.with { [policy] database in
            var log = try LoggedState()
            let cluster = try #require(ClusterIdentity(log.state))
            let projection = TaskProjection(pool: database.writer, logger: .silent, journal: policy)
            let store = JournalStore(pool: database.pool)
            func project() async throws {
                let watermark = try await projection.watermark(of: cluster)
                try log.propose(
                    .persisted(try await projection.write(log.outbox, of: log.state, after: watermark).persisted))
            }
            for (id, outcome) in [("done", StepOutcomeCode.completed), ("failed", .failed), ("deleted", .failed)] {
                try log.submit(id) { $0.steps[0].queue = "q" }
                try work(on: id, outcome, in: &log)
            }
            try await project()
            let key = try log.view("failed").key
            let parts = try await store.resumeParts(of: key, in: cluster, vault: policy.vault)
            #expect(try parts == log.state.resumeParts(of: log.view("failed")))
            #expect(
                try await database.count("SELECT count(*) FROM task_resumes WHERE position('4111' IN data) = 0") == 2)
            #expect(try await database.count("SELECT count(*) FROM task_journal WHERE content LIKE '%[CARD]%'") == 3)

            try log.request(.taskDeleted(.with { $0.taskID = "deleted" }))
            try log.request(.executeTask(.with { ($0.taskID, $0.resumption) = ("failed", Resumption()) }))
            try work(on: "failed", .completed, in: &log)
            try await project()
            #expect(try await database.count("SELECT count(*) FROM task_resumes") == 0)
            #expect(try await database.count("SELECT count(*) FROM task_journal WHERE task_id = 'deleted'") == 0)
            let entries = try await store.entries(JournalQuery(limit: 10), of: key, in: cluster)
            #expect(entries.map(\.kind.rawValue).sorted() == ["attempt", "attempt", "checkpoint", "resume"])
        }
    }

    @Test("resume data is listed by key, and resealed without a change of its content or its expiry")
    func resealing() async throws {
        let keyring = FileManager.default.temporaryDirectory.appending(path: "keyring-\(UUID())")
        defer { try? FileManager.default.removeItem(at: keyring) }
        let vault = SecretVault(keyringFile: keyring.path)
        var policy = JournalPolicy()
        policy.vault = vault
        try await Database.with { [policy] database in
            var log = try LoggedState()
            let cluster = try #require(ClusterIdentity(log.state))
            let projection = TaskProjection(pool: database.writer, logger: .silent, journal: policy)
            let store = JournalStore(pool: database.pool)
            try log.submit("failed") { $0.steps[0].queue = "q" }
            try work(on: "failed", .failed, in: &log)
            _ = try await projection.write(log.outbox, of: log.state, after: projection.watermark(of: cluster))
            let task = try log.view("failed")
            func keyIDs() async throws -> [[String]] {
                try await store.resumableTasks(from: "", tenant: task.key.tenant, in: cluster).tasks.map(\.keyIDs)
            }
            let expiry = "SELECT sum(extract(epoch FROM expires_at))::bigint FROM task_resumes"
            let expiryBefore = try await database.count(expiry)
            #expect(try await keyIDs() == [[""]])

            let old = String(repeating: "7", count: 64)
            let new = String(repeating: "8", count: 64)
            for keys in [old, "\(new)\n\(old)"] {
                try Data(keys.utf8).write(to: keyring)
                let keyID = try #require(try await vault.keyIDs().first)
                #expect(try await store.resealParts(of: task.key, exceptKey: keyID, in: cluster, vault: vault))
                #expect(try await !store.resealParts(of: task.key, exceptKey: keyID, in: cluster, vault: vault))
                #expect(try await keyIDs() == [[keyID]])
            }
            try Data(new.utf8).write(to: keyring)
            let now = log.state.clock.settled
            let parts = try await store.resumeParts(of: task.key, in: cluster, vault: vault, unexpiredAt: now)
            #expect(try parts == log.state.resumeParts(of: task))
            #expect(try await database.count(expiry) == expiryBefore)
            #expect(
                try await database.count("SELECT count(*) FROM task_resumes WHERE position('4111' IN data) > 0") == 0)
        }
    }
}
