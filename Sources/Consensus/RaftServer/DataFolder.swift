import Glibc
public import Raft
import WriteAheadLog

extension RaftServerConfiguration {
    /// Makes the folder of a new member: an empty log under a new incarnation, durable on return. Blocks on the disk. The member
    /// founds a cluster only if there is somebody in `bootstrap`.
    /// - Returns: the incarnation.
    /// - Throws: `ServerStartError` if the folder holds anything of a member already; nothing is changed then.
    @discardableResult
    public func makeNewFolder() throws(ServerStartError) -> Incarnation {
        var configuration = self
        configuration.makesFolder = true
        let storage = try ServerRecovery.openStorage(configuration)
        if let found = try identity(in: storage), found.boot > 0 {
            throw .log(
                "the data directory \(folder) already belongs to node \(found.nodeID) of cluster \(found.clusterID)")
        }
        return Incarnation(try ServerRecovery.openLog(configuration, in: storage).identity.incarnation)
    }

    // MARK: A folder that cannot be trusted any more

    /// Where `replaceFolder` keeps what was in the folder.
    public var asidePath: String { "\(folder)/\(Self.asideName)" }
    private static let asideName = "set-aside"
    /// Why the next start shall not trust the folder.
    private static let reasonName = "untrusted"

    /// Why `replaceFolder` does not help, and what does; nil if it may be done. Only once by itself: a disk that damages once more what it
    /// was given is for a person to look at, and so would be a fault of this program.
    public var replacementObstacle: String? {
        // One that joined a cluster need not have been told of anybody.
        guard bootstrap == .empty || peers.keys.contains(where: { $0 != node }) else {
            return "there is no other member to recover from"
        }
        guard replacement == .done else { return nil }
        return
            """
            this is the second failure, and \(asidePath) holds the data from the first: check the disk, remove that \
            directory and restart the node to rejoin
            """
    }

    /// Has the next start find the folder `untrusted`. Durable on return. Blocks on the disk; for a node that does not run any more.
    public func distrustFolder(because reason: String) throws(ServerStartError) {
        do {
            let file = try SnapshotFile(creating: "\(folder)/\(Self.reasonName)")
            try file.write(Array(reason.utf8)[...])
            try file.sync()
            try SnapshotFile.syncFolder(folder)
        } catch {
            throw .log("\(error)")
        }
    }

    /// For a node that did not start because its folder is `untrusted`: keeps what is there in `asidePath`, and makes a new folder
    /// that says which one it replaces. The other members let the node come back as one that has lost its disk: without a vote until
    /// it has caught up. Until then the contents can be moved back by hand.
    ///
    /// Durable on return; begins again where it was after a crash. Blocks on the disk.
    /// - Throws: `untrusted`, with this reason and what to do, where there is a `replacementObstacle`; nothing is changed then.
    public func replaceFolder(because reason: String) throws(ServerStartError) {
        if let replacementObstacle { throw .untrusted("\(reason); \(replacementObstacle)") }
        let storage = try ServerRecovery.openStorage(self)
        if replacement != .making {
            guard try identity(in: storage) != nil else { throw .log("\(folder) is not an AMAS data directory") }
            try putAside(storage)
        }
        var configuration = self
        (configuration.makesFolder, configuration.bootstrap) = (true, .empty)
        configuration.replaces = try identity(in: aside(isNew: false)).map { Incarnation($0.incarnation) }
        _ = try ServerRecovery.openLog(configuration, in: storage)
    }

    /// The identity goes last: until it has, there is something left to be done.
    private func putAside(_ storage: any LogStorage) throws(ServerStartError) {
        let aside = try aside(isNew: true)
        do throws(StorageError) {
            let names = try storage.list().filter { $0 != Self.asideName && $0 != NodeIdentity.fileName }
            for group in [names, [NodeIdentity.fileName]] {
                for name in group { try storage.rename(name, to: "\(Self.asideName)/\(name)") }
                try aside.syncDirectory()
                try storage.syncDirectory()
            }
        } catch {
            throw .log("cannot move the data directory aside: \(error)")
        }
    }

    /// - Throws: `untrusted` where `distrustFolder` has said so, or a `replaceFolder` was cut short.
    func requireTrust() throws(ServerStartError) {
        if let reason = try? SnapshotFile(reading: "\(folder)/\(Self.reasonName)") {
            let bytes = try? reason.read(at: 0, count: min(reason.length, 4096))
            throw .untrusted(String(decoding: bytes ?? [], as: UTF8.self))
        }
        switch replacement {
        case .none, .done: break
        case .moving, .making: throw .untrusted("the node was stopped while its data directory was being moved aside")
        }
    }

    /// How far a `replaceFolder` has come.
    private enum Replacement {
        case none, moving, making, done
    }

    private var replacement: Replacement {
        guard access(asidePath, F_OK) == 0 else { return .none }
        guard access("\(asidePath)/\(NodeIdentity.fileName)", F_OK) == 0 else { return .moving }
        guard let storage = try? PosixLogStorage(readingFolder: folder) else { return .done }
        do throws(WriteAheadLogError) {
            // The first run is numbered when the new folder is whole.
            return try NodeIdentity.read(from: storage).map { $0.boot > 0 } ?? false ? .done : .making
        } catch {
            return .done
        }
    }

    private func aside(isNew: Bool) throws(ServerStartError) -> any LogStorage {
        do throws(WriteAheadLogError) {
            return isNew ? try PosixLogStorage(folder: asidePath) : try PosixLogStorage(readingFolder: asidePath)
        } catch {
            throw .log(error.description)
        }
    }

    private func identity(in storage: any LogStorage) throws(ServerStartError) -> NodeIdentity? {
        do throws(WriteAheadLogError) {
            return try NodeIdentity.read(from: storage)
        } catch {
            throw .log(error.description)
        }
    }
}
