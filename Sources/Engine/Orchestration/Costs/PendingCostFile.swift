import ClusterState
import FoundationEssentials
import SwiftProtobuf
import WriteAheadLog

/// The pending costs in the data directory. Both methods block on the disk.
struct PendingCostFile: Sendable {
    private static let name = "pending"
    private static let temporaryName = "pending.new"

    let directory: String

    func read() throws -> [PendingCost] {
        let path = "\(directory)/\(Self.name)"
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        let bytes = [UInt8](try Data(contentsOf: URL(filePath: path)))
        return try PendingCostList(serializedBytes: bytes).costs
    }

    /// Replaces the file atomically. It is durable on return.
    func write(_ costs: [PendingCost]) throws {
        var list = PendingCostList()
        list.costs = costs
        let bytes: [UInt8] = try list.serializedBytes()
        let storage = try PosixLogStorage(folder: directory)
        if try storage.list().contains(Self.temporaryName) { try storage.remove(Self.temporaryName) }
        let file = try storage.create(Self.temporaryName)
        if !bytes.isEmpty { try bytes.withUnsafeBytes { try file.write($0, at: 0) } }
        try file.sync()
        try storage.rename(Self.temporaryName, to: Self.name)
        try storage.syncDirectory()
    }
}
