import APICore
import APISupport
import ClusterState
import JSON
import Storage
import SwiftProtobuf

extension DirectorySnapshot {
    /// The field `directory` of a checkpoint.
    init(checkpointField field: JSONNode) throws(Problem) {
        var fields = try field.fields(["packs", "changed", "changed_count"], at: "directory")
        let count = fields.integer("changed_count", 0...Int64(UInt32.max)) ?? 0
        try fields.check(within: "directory")
        try self.init(packs: field["packs"], at: "directory.packs")
        changed = field["changed"]?.arrayElements.compactMap(\.stringValue) ?? []
        changedCount = UInt32(count)
        guard isValid else {
            throw .invalid(
                "directory.changed",
                "must have at most \(Self.maximumChangedPaths) paths of \(Self.changedPathBytes) bytes in all")
        }
    }

    init(packs list: JSONNode?, at field: String) throws(Problem) {
        self.init()
        let problem = Problem.invalid(field, "must be an array of at most \(Self.maximumPacks) file IDs")
        guard case .array(let elements)? = list?.value, elements.count <= Self.maximumPacks else { throw problem }
        packs = elements.compactMap(\.stringValue).filter(FileReference.isID)
        guard packs.count == elements.count else { throw problem }
    }
}

extension Schemas {
    static let packs = boundedList(of: fileID, 0...DirectorySnapshot.maximumPacks)
    static let newSnapshot = object(
        [
            "packs": packs, "changed": boundedList(of: string, 0...DirectorySnapshot.maximumChangedPaths),
            "changed_count": whole(0...Int(UInt32.max)),
        ], required: ["packs"], isClosed: true)
}
