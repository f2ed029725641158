import Foundation
import Raft
import Synchronization
import Testing

@testable import RaftServer
@testable import WriteAheadLog

@Suite("A data folder that cannot be trusted any more")
struct DataFolderTests {
    private func withFolder(
        peers: [NodeID: PeerAddress] = [NodeID(2): PeerAddress(host: "127.0.0.1", port: 1)],
        _ body: (RaftServerConfiguration) throws -> Void
    ) throws {
        let folder = NSTemporaryDirectory() + "amas-folder-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var configuration = RaftServerConfiguration(
            clusterID: TestNode.clusterID, node: NodeID(1), folder: folder,
            bootstrap: Membership(voters: [NodeID(1), NodeID(2)]), peers: peers,
            listen: PeerAddress(host: "127.0.0.1", port: 0), tls: nil, raft: RaftSettings(seed: 1),
            machineVersionMax: 1, softwareVersion: "test")
        configuration.log = DurableLog.Limits(
            maximumPayloadBytes: 256 << 10, maximumFrameBytes: 512 << 10, segmentBytes: 1 << 20)
        try configuration.makeNewFolder()
        try body(configuration)
    }

    private func open(_ configuration: RaftServerConfiguration) throws(ServerStartError) -> ServerIdentity {
        try ServerRecovery.run(configuration, machine: Ledger()).identity
    }

    private func contents(_ folder: String) throws -> Set<String> {
        Set(try FileManager.default.contentsOfDirectory(atPath: folder))
    }

    /// Ends the last segment's header, which was synced long ago.
    private func damage(_ configuration: RaftServerConfiguration) throws {
        let name = try #require(try contents(configuration.folder).first { Segment.sequence(ofName: $0) != nil })
        let file = try #require(FileHandle(forUpdatingAtPath: "\(configuration.folder)/\(name)"))
        try file.write(contentsOf: [0, 0, 0])
        try file.close()
    }

    @Test("is kept, and replaced by one that says so, wherever a crash cuts that short")
    func crashAnywhere() throws {
        var steps = 0
        var isCutShort = true
        while isCutShort {
            try withFolder { sound in
                let former = try open(sound).incarnation
                try damage(sound)
                let before = try contents(sound.folder)
                var failing = sound
                let budget = Budget(steps)
                failing.openStorage = { (folder: String) throws(WriteAheadLogError) in
                    FailingStorage(storage: try PosixLogStorage(folder: folder), budget: budget)
                }
                isCutShort = (try? failing.replaceFolder(because: "damaged")) == nil
                // In the very last step the new folder has its name already.
                if isCutShort, sound.replacementObstacle == nil {
                    let error = #expect(throws: ServerStartError.self) { try open(sound) }
                    guard case .untrusted? = error else {
                        Issue.record("after \(steps) steps: \(String(describing: error))")
                        return
                    }
                    try sound.replaceFolder(because: "damaged")
                }
                let identity = try open(sound)
                #expect(identity.replaces == former && identity.incarnation != former && identity.isMadeToJoin)
                #expect(try contents(sound.asidePath).isSuperset(of: before), "after \(steps) steps")
            }
            steps += 1
        }
        #expect(steps > 6, "each file's way, the syncs between them, and the making of the new folder")
    }

    @Test("is replaced by itself once; a second time is for a person")
    func onlyOnce() throws {
        try withFolder { configuration in
            _ = try open(configuration)
            try configuration.distrustFolder(because: "the others have another state")
            let error = #expect(throws: ServerStartError.self) { try open(configuration) }
            #expect(error?.description == "the others have another state")
            try configuration.replaceFolder(because: "the others have another state")
            _ = try open(configuration)

            #expect(configuration.replacementObstacle != nil)
            let refused = #expect(throws: ServerStartError.self) { try configuration.replaceFolder(because: "again") }
            #expect(refused?.description.contains("remove that directory and restart the node") == true)
            try FileManager.default.removeItem(atPath: configuration.asidePath)
            #expect(configuration.replacementObstacle == nil)
        }
    }

    @Test("is not put aside by a node that has nobody to learn from")
    func alone() throws {
        try withFolder(peers: [:]) { configuration in
            _ = try open(configuration)
            let before = try contents(configuration.folder)
            let refused = #expect(throws: ServerStartError.self) { try configuration.replaceFolder(because: "damaged") }
            #expect(refused?.description == "damaged; there is no other member to recover from")
            #expect(try contents(configuration.folder) == before)
        }
    }
}

/// How many changes of the disk a process lives to see.
private final class Budget: Sendable {
    private let left: Mutex<Int>
    init(_ steps: Int) { left = Mutex(steps) }

    func spend(_ name: String) throws(StorageError) {
        let isAlive = left.withLock { left in
            left -= 1
            return left >= 0
        }
        guard isAlive else { throw StorageError(operation: .write, file: name, code: EIO) }
    }
}

private struct FailingStorage: LogStorage {
    let storage: PosixLogStorage
    let budget: Budget

    var folder: String { storage.folder }
    func list() throws(StorageError) -> [String] { try storage.list() }
    func open(_ name: String) throws(StorageError) -> any LogFile { try storage.open(name) }
    func create(_ name: String) throws(StorageError) -> any LogFile {
        try budget.spend(name)
        return try storage.create(name)
    }
    func rename(_ name: String, to newName: String) throws(StorageError) {
        try budget.spend(name)
        try storage.rename(name, to: newName)
    }
    func remove(_ name: String) throws(StorageError) {
        try budget.spend(name)
        try storage.remove(name)
    }
    func syncDirectory() throws(StorageError) {
        try budget.spend(folder)
        try storage.syncDirectory()
    }
}
