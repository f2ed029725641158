import ClusterState
import Foundation
import Postgres
import Secrets
import SwiftProtobuf
import Synchronization
import Telemetry
import TestSupport
import Testing

@testable import Storage

@Suite("The files of tasks and conversations, in PostgreSQL and on disk")
struct AttachmentStoreTests {
    private final class Subject: Sendable {
        let hours = Atomic<Int64>(1)
        let directory: TemporaryFolder
        let backend: any FileBackend

        init(_ directory: TemporaryFolder, _ backend: any FileBackend) {
            self.directory = directory
            self.backend = backend
        }

        var keyring: String { directory.path + "/keyring" }

        var store: AttachmentStore {
            let files = FileStore(backend) { [self] in
                WallTime(microsecondsSince1970: hours.load(ordering: .relaxed) * 3_600_000_000)
            }
            return AttachmentStore(files: files, vault: SecretVault(keyringFile: keyring)) { ClusterState() }
        }

        func write(_ text: String, to owner: FileOwner) async throws -> Storage.Attachment {
            var pieces = [Array(text.utf8)]
            let destination = FileDestination(owner, tenant: "default", user: "ann")
            return try await store.write(name: "a.txt", claimedType: "", to: destination, expectedBytes: 0) {
                pieces.popLast()
            }
        }

        func text(_ file: Storage.Attachment, of owner: FileOwner? = nil) async throws -> String? {
            guard let found = try await store.file(file.reference.id, of: owner ?? file.owner, tenant: "default") else {
                return nil
            }
            var reader = store.reader(of: found)
            return String(decoding: try await reader.next() ?? [], as: UTF8.self)
        }
    }

    private func with(postgres: Bool, _ body: (Subject) async throws -> Void) async throws {
        let directory = try TemporaryFolder()
        guard postgres else {
            return try await body(Subject(directory, DiskFiles(directory: directory.path + "/files") { true }))
        }
        try await Database.with { database in
            let backend = PostgresFiles(pool: database.pool) { ClusterIdentity(clusterID: "c", generation: 0) }
            try await body(Subject(directory, backend))
        }
    }

    @Test("a copy has the same ID, and outlives its source", arguments: [true, false])
    func copies(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let file = try await subject.write("passport", to: .task("task_a"))
            #expect(try await subject.write("passport", to: .task("task_a")).stored.id == file.stored.id)
            #expect(try await subject.write("passport", to: .task("task_c")).reference.id != file.reference.id)
            #expect(try await subject.text(file, of: .task("task_b")) == nil)
            try await subject.store.copy(file, to: FileDestination(.task("task_b"), tenant: "default", user: "ann"))
            try await subject.store.discardFiles(ofOwner: "task_a")
            #expect(try await subject.text(file) == nil)
            #expect(try await subject.text(file, of: .task("task_b")) == "passport")
        }
    }

    @Test("a deletion spares the files of a later conversation of that name", arguments: [true, false])
    func deletion(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let name = ConversationName.with { $0.key = "customer" }
            let old = try await subject.write("old", to: .conversation(name, revision: 9))
            let new = try await subject.write("new", to: .conversation(name, revision: 10))
            try await subject.store.discardFiles(ofOwner: old.stored.name, before: 10)
            #expect(try await [subject.text(old), subject.text(new)] == [nil, "new"])
            #expect(try await subject.backend.file(old.stored.id)?.attachment?.envelope == nil)
        }
    }

    @Test("a file expires only if its owner is known to be absent", arguments: [true, false])
    func expiry(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let statuses: [String: FileOwner.Status] = ["task_a": .present, "task_b": .unknown, "task_c": .absent]
            var files: [Storage.Attachment] = []
            for task in statuses.keys.sorted() { files.append(try await subject.write("x", to: .task(task))) }
            func expire(atHour hour: Int64, _ status: (StoredFile) -> FileOwner.Status) async throws -> [String?] {
                subject.hours.store(hour, ordering: .relaxed)
                while try await subject.store.files.removeExpired(ownerStatus: status, inUse: { [] }) > 0 {}
                return try await [subject.text(files[0]), subject.text(files[1]), subject.text(files[2])]
            }
            #expect(try await expire(atHour: 24) { _ in .absent } == ["x", "x", "x"])
            #expect(try await expire(atHour: 26) { statuses[$0.name] ?? .absent } == ["x", "x", nil])
            #expect(try await expire(atHour: 100) { _ in .absent } == ["x", nil, nil])
        }
    }

    @Test("a reseal lets the old key go, and changes no chunk", arguments: [true, false])
    func reseal(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let old = String(repeating: "a", count: 64)
            let new = String(repeating: "b", count: 64)
            try old.write(toFile: subject.keyring, atomically: true, encoding: .utf8)
            let file = try await subject.write("passport", to: .task("task_a"))
            let chunk = try await subject.backend.chunk(at: 0, of: file.stored.id)
            #expect(chunk?.contains(ascii: "passport") == false)
            #expect(file.stored.attachment?.envelope.contains(ascii: "a.txt") == false)
            try "\(new)\n\(old)".write(toFile: subject.keyring, atomically: true, encoding: .utf8)
            try await subject.store.reseal(file.stored)
            try new.write(toFile: subject.keyring, atomically: true, encoding: .utf8)
            #expect(try await subject.text(file) == "passport")
            #expect(try await subject.backend.chunk(at: 0, of: file.stored.id) == chunk)
        }
    }
}
