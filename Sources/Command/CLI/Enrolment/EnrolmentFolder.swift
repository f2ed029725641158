import FoundationEssentials
import Node
import Raft
import RaftServer
import WriteAheadLog

/// The data folder of a node that enrols itself. A mark in it tells one that the cluster has yet to take from one that has been in
/// use: only the first kind is ever offered as new, so an old volume that turns up again stays refused.
struct EnrolmentFolder {
    private static let markName = "enrolling"

    private let configuration: NodeConfiguration
    private var path: String { configuration.dataFolder }
    private var mark: String { "\(path)/\(Self.markName)" }

    init(_ configuration: NodeConfiguration) {
        self.configuration = configuration
    }

    var exists: Bool {
        get throws(CommandFailure) { try identity() != nil }
    }

    /// Whether the cluster has taken it, or an operator has made it.
    var isEnrolled: Bool {
        get throws(CommandFailure) { try identity().map { !isPending($0) } ?? false }
    }

    /// Makes a folder that can only join, unless an earlier attempt has. Durable on return.
    func prepare() throws(CommandFailure) -> Incarnation {
        if let identity = try identity() {
            guard isPending(identity) else {
                throw CommandFailure(code: .failed, message: "\(path) is not a new data directory")
            }
            return Incarnation(identity.incarnation)
        }
        var server = configuration.raftServer()
        server.bootstrap = .empty
        return try CommandFailure.reporting {
            try DurableFile.makeDirectory(path)
            try DurableFile.write([], to: mark, mode: 0o600, force: true)
            return try server.makeNewFolder()
        }
    }

    /// The cluster has taken it. Durable on return.
    func confirm() throws(CommandFailure) {
        try CommandFailure.reporting {
            try FileManager.default.removeItem(atPath: mark)
            try PosixLogStorage(folder: path).syncDirectory()
        }
    }

    /// Empties it. Fails while a node runs with it.
    func discard() throws(CommandFailure) {
        try CommandFailure.reporting {
            let locked = try PosixLogStorage(folder: path)
            // The identity goes last: until it has, the next start knows whose remains these are.
            let contents = try locked.list().filter { ![NodeIdentity.fileName, "lost+found"].contains($0) }
            for names in [contents, [NodeIdentity.fileName]] {
                for name in names { try FileManager.default.removeItem(atPath: "\(path)/\(name)") }
                try locked.syncDirectory()
            }
        }
    }

    private func isPending(_ identity: NodeIdentity) -> Bool {
        identity.joins && FileManager.default.fileExists(atPath: mark)
    }

    /// Nil until a folder is whole. Takes no lock, which would be in the way of `amas init`.
    private func identity() throws(CommandFailure) -> NodeIdentity? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let found = try CommandFailure.reporting { try NodeIdentity.read(from: PosixLogStorage(readingFolder: path)) }
        guard let found else { return nil }
        guard found.clusterID == configuration.clusterID, found.nodeID == configuration.node.rawValue else {
            throw CommandFailure(
                code: .failed,
                message: "\(path) is the data directory of node \(found.nodeID) of cluster \(found.clusterID)")
        }
        return found.boot > 0 ? found : nil
    }
}
