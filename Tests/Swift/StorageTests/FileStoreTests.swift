import ClusterState
import Foundation
import Postgres
import Synchronization
import Telemetry
import TestSupport
import Testing

@testable import Storage

@Suite("The file store, in PostgreSQL and on disk")
struct FileStoreTests {
    private final class Clock: Sendable {
        let hours = Atomic<Int64>(1)
    }

    private struct Subject {
        var store: FileStore
        var clock: Clock
        /// Changes one stored byte of the file.
        var damage: (StoredFile) async throws -> Void

        func upload(_ bytes: [UInt8], owner: String = "ann") async throws -> StoredFile {
            var rest = bytes[...]
            return try await store.write(.upload, name: "a.bin", tenant: "default", owner: owner) {
                defer { rest = rest.dropFirst(700_000) }
                return rest.isEmpty ? nil : Array(rest.prefix(700_000))
            }
        }

        func content(_ file: StoredFile) async throws -> [UInt8] {
            var (reader, bytes) = (store.reader(of: file), [UInt8]())
            while let chunk = try await reader.next() { bytes += chunk }
            return bytes
        }

        func ids() async throws -> [String] { try await store.uploads(tenant: "default", owner: "ann").map(\.id) }
    }

    private func with(postgres: Bool, _ body: (Subject) async throws -> Void) async throws {
        var limits = FileLimits()
        (limits.uploadBytes, limits.quotaBytes) = (3 << 20, 4 << 20)
        let clock = Clock()
        func store(_ backend: any FileBackend) -> FileStore {
            FileStore(backend, limits: limits) {
                WallTime(microsecondsSince1970: clock.hours.load(ordering: .relaxed) * 3_600_000_000)
            }
        }
        guard postgres else {
            let folder = try TemporaryFolder()
            let subject = Subject(store: store(DiskFiles(directory: folder.path) { true }), clock: clock) { file in
                try FileHandle(forWritingTo: URL(filePath: "\(folder.path)/\(file.id)")).write(contentsOf: [9])
            }
            return try await body(subject)
        }
        try await Database.with { database in
            let backend = PostgresFiles(pool: database.pool) { ClusterIdentity(clusterID: "c", generation: 0) }
            try await body(
                Subject(store: store(backend), clock: clock) { _ in
                    _ = try await database.pool.query(
                        "UPDATE file_chunks SET data = set_byte(data, 0, 9) WHERE start = 0")
                })
        }
    }

    @Test("a file comes back unchanged, and a changed byte is noticed", arguments: [true, false])
    func roundTrip(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let small = try await subject.upload(Array("abc".utf8))
            #expect(small.sha256 == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")
            let bytes = Array([[UInt8]](repeating: Array(0..<251), count: 10_000).joined())
            let file = try await subject.upload(bytes)
            #expect(try await subject.store.file(file.id, .upload, tenant: "default") == file)
            #expect(try await subject.store.file(file.id, .findings, tenant: "default") == nil)
            #expect(try await subject.content(file) == bytes)
            try await subject.damage(file)
            await #expect(throws: FileStoreError.damaged) { try await subject.content(file) }
        }
    }

    @Test("a refused upload leaves nothing that counts towards the quota", arguments: [true, false])
    func limits(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let largest = [UInt8](repeating: 1, count: 3 << 20)
            await #expect(throws: FileStoreError.tooLarge(limit: 3 << 20)) { try await subject.upload(largest + [1]) }
            let first = try await subject.upload(largest)
            await #expect(throws: FileStoreError.overQuota(limit: 4 << 20)) { try await subject.upload(largest) }
            _ = try await subject.upload(largest, owner: "bob")
            #expect(try await subject.ids() == [first.id])
            try await subject.store.discard(first.id)
            let second = try await subject.upload(largest)
            #expect(try await subject.ids() == [second.id])
        }
    }

    @Test("expiry spares uploads that are in use or were used recently", arguments: [true, false])
    func expiry(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let (idle, needed, named) = (
                try await subject.upload([1]), try await subject.upload([2]), try await subject.upload([3])
            )
            subject.clock.hours.store(20, ordering: .relaxed)
            #expect(try await subject.store.keep(named.id))
            subject.clock.hours.store(26, ordering: .relaxed)
            #expect(try await subject.store.removeExpired { [needed.id] } == 1)
            #expect(try await Set(subject.ids()) == [needed.id, named.id])
            #expect(try await !subject.store.keep(idle.id))
        }
    }

    @Test("complete files on disk survive a restart, and several nodes cannot use a disk")
    func restart() async throws {
        let folder = try TemporaryFolder()
        func subject(isOnlyNode: Bool) -> Subject {
            Subject(store: FileStore(DiskFiles(directory: folder.path) { isOnlyNode }), clock: Clock()) { _ in }
        }
        let file = try await subject(isOnlyNode: true).upload([1, 2])
        try Data([3]).write(to: URL(filePath: folder.path + "/upload_interrupted"))
        #expect(try await subject(isOnlyNode: true).content(file) == [1, 2])
        #expect(folder.files == [file.id, file.id + ".json"])
        await #expect(throws: FileStoreError.noSharedStore) { try await subject(isOnlyNode: false).upload([1]) }
    }
}
