package import APICore
package import Access
package import ClusterState
import Orchestration
import Secrets
package import Storage
import SwiftProtobuf
import Telemetry

/// Finds the files of tasks and conversations, and decides who may read them. Access follows a file's owner, so that
/// naming a file grants nothing (`design/files.md`).
package struct FileAccess: RequestHandler {
    /// The name under which an SDK moves a large item of a history to a file.
    private static let historyItemName = "history-item.json"

    package let context: APIContext
    package let accounts: AccessControl
    let tasks: TaskReader
    let conversations: ConversationReader
    let transferredBytes: CounterFamily
    private let attachments: AttachmentStore?

    init(_ context: APIContext, tasks: TaskReader, _ services: APIServices) {
        self.context = context
        self.tasks = tasks
        accounts = services.accounts
        conversations = ConversationReader(context, journal: services.journal)
        attachments = services.files.map { files in
            AttachmentStore(files: files, vault: services.journal.policy.vault) { context.cluster.state }
        }
        transferredBytes = context.registry.counters(
            "amas_file_bytes_total", help: "Bytes of the files of tasks and conversations that this node has moved.",
            unit: .bytes, labels: [.known("operation", ["copy", "download", "model", "restore", "snapshot", "upload"])])
    }

    package var isActive: Bool { attachments != nil && cluster.state.machineVersion >= ClusterState.filesSince }

    package func store() throws(Problem) -> AttachmentStore {
        try cluster.state.require(version: ClusterState.filesSince, for: "a file")
        return try cluster.state.require(attachments)
    }

    package static func missing(_ id: String) -> String {
        "the file \(id.prefix(64)) does not exist, was erased, or belongs to another task or conversation"
    }

    // MARK: Owners

    /// The owner of a task's files, also if the task has left the state.
    package func owner(of key: TaskKey) async throws(Problem) -> FileOwner {
        let state = cluster.state
        if let owner = state.task(key).flatMap(state.fileOwner) { return owner }
        if let record = try await conversations.turn(of: key, in: state)?.conversation.record {
            return .conversation(record.name, revision: record.incarnation)
        }
        let parentID = try await tasks.document(key, state, isStrong: false).execution.parentID
        guard let parent = parentID.flatMap({ TaskKey(tenant: key.tenant, id: $0) }) else { return .task(key.id) }
        return try await owner(of: parent)
    }

    /// Whether the task or conversation for which a file was stored has come to exist.
    package func ownerStatus(of file: StoredFile) async -> FileOwner.Status {
        do throws(Problem) {
            let store = try store()
            let opened = try await Problem.reporting { try await store.open(file) }
            if opened.reference.isPack { return await status(ofPack: opened) }
            switch opened.owner {
            case .user: return .absent
            case .task(let id):
                guard let key = TaskKey(tenant: file.tenant, id: id) else { return .absent }
                _ = try await tasks.document(key, newest(), isStrong: true)
            case .conversation(let name, _):
                guard try await conversations.exists(name, tenant: file.tenant, in: newest()) else { return .absent }
            }
        } catch {
            return error.code == .notFound ? .absent : .unknown
        }
        if cluster.state.hasDeletedOwner(of: file) { return .absent }
        // Without PostgreSQL, nothing discards the files of an expired task, so the owner is checked again.
        return tasks.store == nil ? .unknown : .present
    }

    // MARK: Finding

    package func file(_ id: String, of owner: FileOwner, tenant: String) async throws(Problem) -> Attachment? {
        let store = try store()
        return try await Problem.offLoop { try await store.file(id, of: owner, tenant: tenant) }
    }

    /// A copy of the file whose owner the caller may read.
    /// - Parameter task: the root task whose copy is tried first.
    package func file(_ id: String, readableBy call: Call, task: String = "") async throws(Problem) -> Attachment? {
        let store = try store()
        let caller = call.caller
        return try await Problem.offLoop { () -> Attachment? in
            for stored in try await store.copies(of: id, tenant: caller.tenant, user: caller.name, task: task) {
                let file = try await store.open(stored)
                guard try await mayRead(file.owner, call) else { continue }
                try requireUnredactedAccess(to: file, call)
                return file
            }
            return nil
        }
    }

    /// Users read a history and a directory only with the rights of a worker, because these are not redacted.
    func requireUnredactedAccess(to file: Attachment, _ call: Call) throws(Problem) {
        guard !file.reference.isPack else {
            throw Problem(.forbidden, "the file is a part of an agent's directory; get that with amas task files")
        }
        guard file.reference.name == Self.historyItemName, !call.caller.may(.workQueues) else { return }
        throw Problem(
            .forbidden,
            "\(Self.historyItemName) is an unredacted item of a history; permission \(Permission.workQueues.rawValue) is required"
        )
    }

    package func mayRead(_ owner: FileOwner, _ call: Call) async throws(Problem) -> Bool {
        let caller = call.caller
        let requests: [ObjectAuthorizer.Request]
        switch owner {
        case .user(let name): return name == caller.name
        case .task(let id):
            guard caller.may(.readTasks), let key = TaskKey(tenant: caller.tenant, id: id) else { return false }
            do throws(Problem) {
                requests = [.readingTask(id, of: try await tasks.ownership(of: key), from: call.origin.address)]
            } catch {
                guard error.code == .notFound else { throw error }
                return false
            }
        case .conversation(let name, _):
            let permissions: [Permission] = [.executeTasks, .readTasks]
            guard permissions.allSatisfy(caller.may) else { return false }
            requests = permissions.map { ObjectAuthorizer.Request($0, of: name.ownership, in: call.policyContext) }
        }
        return try await context.objects.decisions(on: requests, for: caller).allSatisfy { $0 == .allowed }
    }
}

extension Problem {
    init(_ error: AttachmentError) {
        switch error {
        case .store(let cause): self.init(cause)
        case .sealing(let cause): self.init(cause.isLocal ? .notReady : .storeUnavailable, cause.description)
        case .tooLarge(let limit, isPack: true):
            self.init(.tooLarge, "a directory's pack can have at most \(limit >> 20) MiB (inputs.directory_megabytes)")
        case .tooLarge(let limit, isPack: false):
            self.init(.tooLarge, "a file can have at most \(limit >> 20) MiB (inputs.file_megabytes)")
        case .overTokenLimit(let bytes):
            self.init(.tooLarge, "this token can upload \(bytes >> 20) MiB in sum (file_megabytes)")
        case .ownerDeleted: self.init(.notFound, "the task or conversation was deleted while the file was stored")
        case .lost: self.init(.valueLost, "the file was erased, or the file store has lost a part of it")
        }
    }
}
