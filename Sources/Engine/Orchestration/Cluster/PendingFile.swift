import FoundationEssentials
import SwiftProtobuf
import WriteAheadLog

/// What a node has yet to propose, kept in its data directory for its next boot. Its methods block on the disk.
struct PendingFile<Content: SwiftProtobuf.Message>: Sendable {
    private static var name: String { "pending" }
    private static var temporaryName: String { "pending.new" }

    let directory: String

    func read() throws -> Content {
        let path = "\(directory)/\(Self.name)"
        guard FileManager.default.fileExists(atPath: path) else { return Content() }
        let bytes = [UInt8](try Data(contentsOf: URL(filePath: path)))
        return try Content(serializedBytes: bytes)
    }

    /// Replaces the file atomically. It is durable on return.
    func write(_ content: Content) throws {
        let bytes: [UInt8] = try content.serializedBytes()
        let storage = try PosixLogStorage(folder: directory)
        if try storage.list().contains(Self.temporaryName) { try storage.remove(Self.temporaryName) }
        let file = try storage.create(Self.temporaryName)
        if !bytes.isEmpty { try bytes.withUnsafeBytes { try file.write($0, at: 0) } }
        try file.sync()
        try storage.rename(Self.temporaryName, to: Self.name)
        try storage.syncDirectory()
    }

    func remove() throws {
        let storage = try PosixLogStorage(folder: directory)
        if try storage.list().contains(Self.name) { try storage.remove(Self.name) }
    }
}
