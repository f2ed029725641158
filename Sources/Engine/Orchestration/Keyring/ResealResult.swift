/// What one pass of a reseal has done.
public struct ResealResult: Sendable {
    /// A value that keeps its key.
    public struct Failure: Sendable, Equatable {
        public let kind: SealedKind
        /// The name of the secret, or the ID of the task.
        public let name: String
        public let reason: String
    }

    /// The key that seals the values now.
    public let keyID: String
    public internal(set) var resealed: [SealedKind: Int] = [:]
    public internal(set) var failures: [Failure] = []
    /// Nil after the last pass.
    public internal(set) var next: ResealCursor?
}
