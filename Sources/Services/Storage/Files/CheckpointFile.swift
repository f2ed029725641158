public import ClusterState

/// A file with a large checkpoint: the original, or a copy that a reseal has written.
///
/// The state and the resume data refer to the original's ID and key, and never change. A copy is found by its ID,
/// `ORIGINAL.KEY.RANDOM`, which also names the key that seals it. This is a stored format.
public struct CheckpointFile: Sendable {
    private static let separator: Character = "."

    public let stored: StoredFile
    public let task: TaskKey
    /// Empty if the file is not encrypted.
    public let keyID: String

    /// Nil if the file is not a checkpoint.
    init?(_ stored: StoredFile, originalKeyID: String) {
        guard stored.kind == .checkpoint, let task = TaskKey(tenant: stored.tenant, id: stored.name) else { return nil }
        self.stored = stored
        self.task = task
        keyID = stored.id.split(separator: Self.separator).dropFirst().first.map(String.init) ?? originalKeyID
    }

    /// Binds a sealed checkpoint to its task.
    public static func context(of task: TaskKey) -> String { "checkpoint\0\(task.tenant)\0\(task.id)" }

    /// Returns the ID itself for a file that is not a copy.
    static func originalID(of id: String) -> String { String(id.prefix { $0 != separator }) }

    func newCopyID(sealedWith keyID: String) -> String {
        [Self.originalID(of: stored.id), keyID, FileStore.randomName()].joined(separator: String(Self.separator))
    }
}
