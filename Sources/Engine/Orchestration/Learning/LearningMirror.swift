import ClusterState
import Storage

/// Copies examples, feedback and model checkpoints to PostgreSQL.
struct LearningMirror: Mirror {
    /// The newest example and checkpoint of a state.
    struct Version: Equatable, Sendable {
        let example: UInt64
        let checkpoint: UInt64

        init(of state: ClusterState) {
            example = state.lastExample
            checkpoint = state.modelCheckpoint?.revision ?? 0
        }
    }

    let subject = "examples"
    let interval = Duration.milliseconds(500)
    let checkInterval = Duration.seconds(30)
    let store: LearningStore

    func changeKey(of state: ClusterState) -> Version { Version(of: state) }

    func content(of state: ClusterState) -> Version? {
        let version = Version(of: state)
        return version.example == 0 && version.checkpoint == 0 ? nil : version
    }

    func write(_: Version, of state: ClusterState, as _: ClusterIdentity) async throws(StorageError) -> Bool {
        try await store.write(state, through: state.revision)
    }
}
