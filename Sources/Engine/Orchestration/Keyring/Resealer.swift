import ClusterState
import RaftServer
import Secrets
import Storage
import SwiftProtobuf

/// One pass that seals stored values again with the first key.
///
/// Each value is replaced by itself, and only if it has not changed since it was read. A pass can therefore stop at any
/// point, and run beside other passes and users' writes.
struct Resealer {
    /// A pass ends at the next secret or task once it has this many failures.
    private static let failureLimit = 100
    private static let attemptsPerSecret = 3
    private static let filesPerPage = 200

    private let stores: SealedStores
    private let deadline: ContinuousClock.Instant
    /// A pass ends only after some progress, so that repeated passes finish.
    private var hasProgressed = false
    private(set) var result: ResealResult

    init(stores: SealedStores, keyID: String, deadline: ContinuousClock.Instant) {
        self.stores = stores
        self.deadline = deadline
        result = ResealResult(keyID: keyID)
    }

    mutating func run(from cursor: ResealCursor) async throws(KeyringError) {
        for phase in ResealCursor.Phase.allCases.drop(while: { $0 != cursor.phase }) {
            let first = phase == cursor.phase ? cursor.name : ""
            let unfinished =
                switch phase {
                case .secrets: try await resealSecrets(from: first)
                case .state: try await resealTasksInState(from: first)
                case .database: try await resealTasksInDatabase(from: first)
                case .conversations: try await resealConversations(after: first)
                case .files: try await resealFiles(from: first)
                }
            if let unfinished {
                result.next = ResealCursor(phase: phase, name: unfinished)
                return
            }
        }
    }

    private var mustStop: Bool { hasProgressed && (deadline <= .now || result.failures.count >= Self.failureLimit) }

    private mutating func recordResealed(_ kind: SealedKind) {
        result.resealed[kind, default: 0] += 1
        hasProgressed = true
    }

    private mutating func recordFailure(_ kind: SealedKind, _ name: String, _ reason: String) {
        let failure = ResealResult.Failure(kind: kind, name: name, reason: reason)
        if result.failures.last != failure { result.failures.append(failure) }
    }

    // MARK: Phases

    // Each phase returns the name at which the next pass continues, or nil if it is done.

    private mutating func resealSecrets(from first: String) async throws(KeyringError) -> String? {
        let tenant = stores.tenant
        let names = try await stores.current { $0.secrets(tenant: tenant).map(\.name) }
        for name in names.filter({ $0 >= first }).sorted() {
            if mustStop { return name }
            try await resealSecret(named: name)
            hasProgressed = true
        }
        return nil
    }

    private mutating func resealTasksInState(from first: String) async throws(KeyringError) -> String? {
        let tasks = try await stores.current { $0.largeCheckpoints }
        for (task, references) in tasks.filter({ $0.task.id >= first }).sorted(by: { $0.task.id < $1.task.id }) {
            guard !mustStop, try await resealCheckpoints(references) else { return task.id }
            hasProgressed = true
        }
        return nil
    }

    private mutating func resealTasksInDatabase(from first: String) async throws(KeyringError) -> String? {
        var nextID: String? = first
        while let firstID = nextID {
            let page = try await stores.resumableTasks(from: firstID)
            for task in page.tasks {
                if mustStop { return task.key.id }
                try await resealResumeData(of: task)
                switch try await stores.largeCheckpoints(of: task) {
                case .success(let references): guard try await resealCheckpoints(references) else { return task.key.id }
                case .failure(let cause): recordFailure(.resumeData, task.key.id, cause.description)
                }
                hasProgressed = true
            }
            nextID = page.nextID
        }
        return nil
    }

    private mutating func resealConversations(after first: String) async throws(KeyringError) -> String? {
        var cursor = first
        while !mustStop {
            let page = try await stores.withConversations { [keyID = result.keyID] store, state in
                try await store.reseal(after: cursor, exceptKey: keyID, in: state)
            }
            guard let page, let next = page.next else { return nil }
            result.resealed[.conversations, default: 0] += page.count
            for (digest, cause) in page.failures {
                recordFailure(.conversations, digest.description, cause.description)
            }
            hasProgressed = true
            cursor = next
        }
        return cursor
    }

    private mutating func resealFiles(from first: String) async throws(KeyringError) -> String? {
        var firstID = first
        while true {
            let page: [StoredFile]
            do throws(FileStoreError) {
                page = try await stores.attachments.files(
                    notSealedWith: result.keyID, from: firstID, limit: Self.filesPerPage + 1)
            } catch {
                throw KeyringError(error)
            }
            for file in page.prefix(Self.filesPerPage) {
                if mustStop { return file.id }
                try await reseal(attachment: file)
                hasProgressed = true
            }
            guard let next = page.dropFirst(Self.filesPerPage).first else { return nil }
            firstID = next.id
        }
    }

    // MARK: Values

    private mutating func reseal(attachment file: StoredFile) async throws(KeyringError) {
        do throws(AttachmentError) {
            try await stores.attachments.reseal(file)
            recordResealed(.files)
        } catch {
            if case .store(let cause) = error { throw KeyringError(cause) }
            let reason = if case .sealing(let cause) = error { cause.description } else { "the file is damaged" }
            recordFailure(.files, file.name, reason)
        }
    }

    private mutating func resealSecret(named name: String) async throws(KeyringError) {
        for attempt in 1...Self.attemptsPerSecret {
            guard let record = stores.cluster.state.secret(tenant: stores.tenant, name: name),
                record.keyID != result.keyID
            else { return }
            let kind = SealedKind(secret: record, named: name)
            var command = SecretChanged()
            command.name = name
            command.record = record
            command.observedRevision = record.revision
            do throws(SecretError) {
                try await stores.vault.reseal(&command.record, tenant: stores.tenant, name: name)
            } catch {
                return recordFailure(kind, name, error.description)
            }
            guard case .rejected(let rejection) = try await propose(command) else { return recordResealed(kind) }
            if rejection != .stale || attempt == Self.attemptsPerSecret {
                return recordFailure(kind, name, "the change was rejected (\(rejection)); reseal again")
            }
        }
    }

    private func propose(_ command: SecretChanged) async throws(KeyringError) -> Outcome {
        do throws(RequestError) {
            return try await stores.cluster.propose(.secretChanged(command), tenant: stores.tenant, act: nil)
        } catch {
            throw .write(error)
        }
    }

    private mutating func resealResumeData(of task: ResumableTask) async throws(KeyringError) {
        guard task.keyIDs != [result.keyID], let database = stores.database else { return }
        do throws(JournalStore.ResumeError) {
            let isResealed = try await database.store.resealParts(
                of: task.key, exceptKey: result.keyID, in: database.identity, vault: stores.vault)
            if isResealed { recordResealed(.resumeData) }
        } catch {
            switch error {
            case .store(let cause): throw KeyringError(cause)
            case .missing: return
            case .sealed(let cause): recordFailure(.resumeData, task.key.id, cause.description)
            }
        }
    }

    /// - Returns: false if the pass has to stop before all are done.
    private mutating func resealCheckpoints(_ references: [ValueFile]) async throws(KeyringError) -> Bool {
        for file in try await stores.checkpointFiles(for: references) where file.keyID != result.keyID {
            if mustStop { return false }
            do throws(FileStoreError) {
                try await reseal(file)
            } catch {
                guard error == .damaged else { throw KeyringError(error) }
                // A file that was deleted or replaced during the read also appears damaged.
                let remaining = try await stores.checkpointFiles(for: references)
                if remaining.contains(where: { $0.stored.id == file.stored.id }) {
                    recordFailure(.checkpoints, file.task.id, "the file is damaged; cancel or delete the task")
                }
            }
        }
        return true
    }

    private mutating func reseal(_ file: CheckpointFile) async throws(FileStoreError) {
        let old = SealedBytes(keyID: file.keyID, bytes: try await stores.files.content(of: file.stored))
        let new: SealedBytes
        do throws(SecretError) {
            new = try await stores.vault.reseal(old, context: CheckpointFile.context(of: file.task))
        } catch {
            guard error != .damaged else { throw .damaged }
            return recordFailure(.checkpoints, file.task.id, error.description)
        }
        let activity = stores.vault.activity
        activity.beginWrite(with: new.keyID)
        defer { activity.endWrite(with: new.keyID) }
        let copy = try await stores.files.writeCopy(of: file, as: new)
        // The projector extends the lifetime of a failed task's complete files. A transaction that has missed the copy
        // must end before the copy takes over the lifetime of its source.
        if let database = stores.database {
            do throws(StorageError) {
                try await database.store.waitForProjector(of: database.identity)
            } catch {
                throw .unavailable(error)
            }
        }
        if try await stores.files.replace(file, with: copy) { recordResealed(.checkpoints) }
    }
}
