public import ClusterState
import SwiftProtobuf

/// A pack is a file with the changes of an agent's directory (`design/directories.md`).
extension FileReference {
    public static let packType = "application/vnd.amas.directory"
    private static let packPrefix = "directory-"

    public var isPack: Bool { mediaType == Self.packType }

    /// The name of a pack says which task has stored it, so that two tasks never share a new one.
    public static func packName(ofTask id: String) -> String { "\(packPrefix)\(id).tar.gz" }

    public var packingTaskID: String { String(name.dropFirst(Self.packPrefix.count).prefix { $0 != "." }) }
}
