import ClusterState
import RaftServer
import Secrets
import Storage
import SwiftProtobuf

/// The places that hold sealed values: the state, the file store and PostgreSQL.
struct SealedStores: Sendable {
    let cluster: any ClusterService
    let vault: SecretVault
    let files: FileStore
    /// Nil without PostgreSQL.
    let journal: JournalStore?

    /// A deployment has only one tenant.
    var tenant: String { Cluster.defaultTenant }

    /// Reads something from a state that has every acknowledged write.
    func current<Value>(_ read: (ClusterState) -> Value) async throws(KeyringError) -> Value {
        do throws(RequestError) {
            return read(try await cluster.read(.strong))
        } catch {
            throw .read(error)
        }
    }

    /// Nil if the cluster stores no resume data.
    var database: (store: JournalStore, identity: ClusterIdentity)? {
        let state = cluster.state
        guard let journal, state.keepsJournal, let identity = ClusterIdentity(state) else { return nil }
        return (journal, identity)
    }

    /// Nil if PostgreSQL has never had a conversation of this cluster.
    func withConversations<Value>(
        _ body: (ConversationStore, ClusterState) async throws -> Value
    ) async throws(KeyringError) -> Value? {
        let state = cluster.state
        guard let journal, state.conversationArchive.epoch != 0 || state.awaitsConversationArchive else { return nil }
        do {
            return try await body(ConversationStore(beside: journal, vault: vault), state)
        } catch {
            throw (error as? StorageError).map { KeyringError($0) } ?? .store("the conversations: \(error)")
        }
    }

    /// The files of these checkpoints. Fails if they might be on another node's disk.
    func checkpointFiles(for references: [ValueFile]) async throws(KeyringError) -> [CheckpointFile] {
        do throws(FileStoreError) {
            guard references.isEmpty || files.isShared else { throw .noSharedStore }
            return try await files.checkpointFiles(for: references)
        } catch {
            throw KeyringError(error)
        }
    }

    var attachments: AttachmentStore { AttachmentStore(files: files, vault: vault) { [cluster] in cluster.state } }

    /// The number of files of tasks and conversations that each key seals.
    func fileCountsByKey() async throws(KeyringError) -> [String: Int] {
        do throws(FileStoreError) {
            return try await attachments.countsByKey()
        } catch {
            throw KeyringError(error)
        }
    }

    /// The keys that seal resume data.
    func resumeKeyIDs() async throws(KeyringError) -> [String] {
        guard let database else { return [] }
        do throws(StorageError) {
            return try await database.store.resumeKeyIDs(in: database.identity)
        } catch {
            throw KeyringError(error)
        }
    }

    /// One page of the tasks with resume data, and the first ID of the next page.
    func resumableTasks(from firstID: String) async throws(KeyringError) -> (tasks: [ResumableTask], nextID: String?) {
        guard let database else { return ([], nil) }
        do throws(StorageError) {
            return try await database.store.resumableTasks(from: firstID, tenant: tenant, in: database.identity)
        } catch {
            throw KeyringError(error)
        }
    }

    /// The large checkpoints that a task's resume data refers to, or the reason why that data cannot be opened.
    func largeCheckpoints(of task: ResumableTask) async throws(KeyringError) -> Result<[ValueFile], SecretError> {
        guard task.hasCheckpointFiles, let database else { return .success([]) }
        do throws(JournalStore.ResumeError) {
            return .success(
                try await database.store.largeCheckpoints(of: task.key, in: database.identity, vault: vault))
        } catch {
            switch error {
            case .store(let cause): throw KeyringError(cause)
            case .missing: return .success([])
            case .sealed(let cause): return .failure(cause)
            }
        }
    }
}
