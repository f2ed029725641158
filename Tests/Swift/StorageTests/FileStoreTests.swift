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

        func content(_ file: StoredFile) async throws -> [UInt8] { try await store.content(of: file) }

        /// Stores a checkpoint that the key `old` seals.
        func checkpoint(_ bytes: [UInt8]) async throws -> ValueFile {
            var pieces = [bytes]
            var reference = ValueFile()
            reference.id = try await store.write(
                .checkpoint, name: "task", tenant: "default", owner: "ann", expectedBytes: bytes.count
            ) { pieces.popLast() }.id
            reference.keyID = "old"
            return reference
        }

        func keyIDs(_ reference: ValueFile) async throws -> [String] {
            try await store.checkpointFiles(for: [reference]).map(\.keyID).sorted()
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

    @Test("a resealed checkpoint keeps its reference and its lifetime, whatever the quota", arguments: [true, false])
    func resealedCheckpoint(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let store = subject.store
            let other = try await subject.checkpoint([7])
            let reference = try await subject.checkpoint([UInt8](repeating: 1, count: 3 << 20))
            #expect(try await store.keep(reference.id))
            let resealed = [UInt8](repeating: 2, count: 3 << 20)
            for keyID in ["new", "newer"] {
                let source = try #require(try await store.checkpointFiles(for: [reference]).first)
                let copy = try await store.writeCopy(of: source, as: SealedBytes(keyID: keyID, bytes: resealed))
                // A crash at this point leaves both files, and both keys in use.
                #expect(try await subject.keyIDs(reference) == [source.keyID, keyID].sorted())
                #expect(try await store.replace(source, with: copy))
                #expect(try await subject.keyIDs(reference) == [keyID])
            }
            #expect(try await subject.keyIDs(other) == ["old"])

            subject.clock.hours.store(20, ordering: .relaxed)
            _ = try await store.removeExpired { [] }
            #expect(try await subject.keyIDs(other) == [])
            subject.clock.hours.store(30, ordering: .relaxed)
            #expect(try await store.removeExpired { [reference.id] } == 0)
            let file = try #require(try await store.checkpointFiles(for: [reference]).first)
            #expect(try await store.content(of: file.stored) == resealed)
        }
    }

    @Test("concurrent reseals leave one copy, and none of a deleted checkpoint", arguments: [true, false])
    func concurrentReseals(postgres: Bool) async throws {
        try await with(postgres: postgres) { subject async throws in
            let store = subject.store
            let reference = try await subject.checkpoint([1])
            let sealed = SealedBytes(keyID: "new", bytes: [2])
            let original = try #require(try await store.checkpointFiles(for: [reference]).first)
            let first = try await store.writeCopy(of: original, as: sealed)
            let second = try await store.writeCopy(of: original, as: sealed)
            #expect(try await store.replace(original, with: first))
            #expect(try await !store.replace(original, with: second))
            let files = try await store.checkpointFiles(for: [reference])
            #expect(files.map(\.stored.id) == [first.id])

            let source = try #require(files.first)
            let late = try await store.writeCopy(of: source, as: sealed)
            try await store.discard(first.id)
            #expect(try await !store.replace(source, with: late))
            #expect(try await subject.keyIDs(reference) == [])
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
