import ClusterState
import Secrets
import Storage

/// Counts the values that each key seals.
///
/// The order of the reads makes the count complete under concurrent writes. The nodes are polled first, so a value that
/// is sealed later has an active key. The state is read before PostgreSQL, because a task leaves the state only after
/// its resume data is stored, and keeps that data until it finishes again.
struct KeyringInventory {
    private let stores: SealedStores
    private var report: KeyringReport
    /// A failed task refers to its files both in the state and in its resume data.
    private var countedFiles: Set<String> = []

    static func report(on stores: SealedStores, nodes: [NodeKeyring]) async throws(KeyringError) -> KeyringReport {
        var inventory = KeyringInventory(stores: stores, report: KeyringReport(nodes: nodes))
        try await inventory.countAll()
        return inventory.report
    }

    private init(stores: SealedStores, report: KeyringReport) {
        self.stores = stores
        self.report = report
    }

    private mutating func countAll() async throws(KeyringError) {
        let tenant = stores.tenant
        let (secrets, checkpoints) = try await stores.current { state in
            (state.secrets(tenant: tenant), state.largeCheckpoints.flatMap(\.files))
        }
        for (name, record) in secrets {
            report.count(SealedKind(secret: record, named: name), sealedWith: record.keyID)
        }
        do throws(KeyringError) {
            try await countFiles(of: checkpoints)
            try await countResumeData()
            let sealed = try await stores.withConversations { try await $0.sealedRows(in: $1) }
            for (keyID, count) in sealed ?? [] { report.count(.conversations, sealedWith: keyID, values: count) }
            for (keyID, count) in try await stores.fileCountsByKey() {
                report.count(.files, sealedWith: keyID, values: count)
            }
        } catch {
            guard case .store(let reason) = error else { throw error }
            report.markUnchecked(
                "conversations, files, large checkpoints and resume data were not counted, because of \(reason)")
        }
    }

    private mutating func countFiles(of references: [ValueFile]) async throws(KeyringError) {
        for file in try await stores.checkpointFiles(for: references)
        where countedFiles.insert(file.stored.id).inserted {
            report.count(.checkpoints, sealedWith: file.keyID)
        }
    }

    private mutating func countResumeData() async throws(KeyringError) {
        var unreadable: [(task: TaskKey, cause: SecretError)] = []
        var nextID: String? = ""
        while let firstID = nextID {
            let page = try await stores.resumableTasks(from: firstID)
            var references: [ValueFile] = []
            for task in page.tasks {
                for keyID in task.keyIDs { report.count(.resumeData, sealedWith: keyID) }
                switch try await stores.largeCheckpoints(of: task) {
                case .success(let files): references += files
                case .failure(let cause): unreadable.append((task.key, cause))
                }
            }
            try await countFiles(of: references)
            nextID = page.nextID
        }
        guard let first = unreadable.first else { return }
        report.markUnchecked(
            "the large checkpoints of \(unreadable.count) failed task(s) were not counted, because their resume data "
                + "cannot be opened; restore the key or delete the tasks (\(first.task.id): \(first.cause))")
    }
}
