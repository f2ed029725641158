import APICore
import ClusterState
package import Orchestration
package import Storage
import Synchronization

/// Removes the copies of tasks that a conversation's erasure has deleted: those in the cache, and without PostgreSQL
/// their large values and the conversation's files, which PostgreSQL deletes otherwise.
package final class ErasedTaskCopies: Sendable {
    private let tasks: TaskReader
    private let files: FileStore
    /// The revision through which this is done.
    private let cursor: Atomic<UInt64>
    /// The revision through which the files of deleted conversations are discarded.
    private let conversationCursor = Atomic<UInt64>(0)

    package init(tasks: TaskReader, files: FileStore) {
        self.tasks = tasks
        self.files = files
        // Files outlive a crash, whereas cached copies expire.
        cursor = Atomic(tasks.store == nil ? 0 : tasks.context.cluster.state.lastDeletionRevision)
    }

    package var duty: LeaderDuty {
        LeaderDuty(
            onEveryNode: "remove the copies of erased tasks",
            wakesOn: { max($0.lastDeletionRevision, $0.lastUnsavedConversationDeletion) }, progress: ()
        ) { _, _ in
            try await self.removeNew()
            return .idle
        }
    }

    private func removeNew() async throws {
        let state = tasks.context.cluster.state
        for (key, version) in state.erasedTasks(after: cursor.load(ordering: .relaxed)) {
            tasks.archive?.remove(key, cachedAt: version, in: state)
            if tasks.store == nil, files.isShared { try await files.discardValues(of: key) }
        }
        cursor.store(state.lastDeletionRevision, ordering: .relaxed)
        guard tasks.store == nil, files.isShared else { return }
        let attachments = AttachmentStore(files: files, vault: nil) { state }
        let done = conversationCursor.load(ordering: .relaxed)
        for (digest, revision) in state.unsavedConversationDeletions where revision > done {
            try await attachments.discardFiles(ofOwner: digest.description, before: revision)
        }
        conversationCursor.store(state.revision.rawValue, ordering: .relaxed)
    }
}
