import APICore
import Access
import AgentRuntime
import ClusterState
import Orchestration
import Storage
import SwiftProtobuf

/// The files of a new task or message. A draft has only their IDs, which this turns into whole references.
extension TaskSubmission {
    /// What a submission has stored, and must clean up once its outcome is known.
    struct FileChanges {
        /// The new task, if it has got files.
        var task: FileDestination?
        /// The user's files that were waiting for a task or a message.
        var staged: [StoredFile] = []
    }

    /// Copies the files in `files` and in the body's values to the task or its conversation.
    func provideFiles(for command: inout SubmitTask, _ call: Call, noting changes: inout FileChanges)
        async throws(Problem)
    {
        let names = command.spec.files.map(\.id)
        let inValues = try fileAccess.references(in: call.body).map(\.id).filter { !names.contains($0) }
        guard !names.isEmpty || !inValues.isEmpty else { return }
        let owner: FileOwner =
            command.hasTurn
            ? .conversation(command.turn.name, revision: try await newest().revision.rawValue) : .task(command.taskID)
        let destination = FileDestination(owner, tenant: call.tenant, user: call.caller.name)
        if !command.hasTurn { changes.task = destination }
        var references: [FileReference] = []
        for name in names + inValues {
            let isAttached = names.contains(name)
            guard let source = try await fileAccess.provide(name, to: destination, for: call) else {
                // In a visitor's value, the agent would take it for a file that the visitor has sent.
                guard isAttached || call.caller.conversationToken != nil else { continue }
                throw .invalid(isAttached ? "files" : "value", FileAccess.missing(name))
            }
            if case .user = source.owner { changes.staged.append(source.stored) }
            if isAttached, !references.contains(source.reference) { references.append(source.reference) }
        }
        command.set(files: references)
    }

    /// Leaves no second copy that would outlast the task's erasure. What this cannot discard expires.
    func settle(_ changes: FileChanges, wasAccepted: Bool) async {
        guard let store = try? fileAccess.store() else { return }
        if wasAccepted {
            for file in changes.staged { try? await store.files.discard(file.id) }
        } else if let task = changes.task {
            try? await store.discardFiles(ofOwner: task.label)
        }
    }

    /// A child shares its parent's files and uploads, and can name no others.
    /// - Parameter call: a request in the name of the parent's user.
    func resolveFiles(ofChild command: inout SubmitTask, under job: JobView, _ call: Call) async throws(Problem) {
        guard !command.spec.files.isEmpty else { return }
        let owner = try await fileAccess.owner(of: job.task.key)
        let destination = FileDestination(owner, tenant: call.tenant, user: job.task.spec.createdBy)
        var references: [FileReference] = []
        for id in command.spec.files.map(\.id) {
            let file =
                if RemoteInput.uploadID(in: id).map(job.task.spec.uploads.contains) == true {
                    try await fileAccess.provide(id, to: destination, for: call)
                } else {
                    try await fileAccess.file(id, of: owner, tenant: call.tenant)
                }
            guard let file else { throw .invalid("files", FileAccess.missing(id)) }
            references.append(file.reference)
        }
        command.set(files: references)
    }
}

extension SubmitTask {
    /// The files of a turn are as private as its message.
    fileprivate mutating func set(files: [FileReference]) {
        spec.files = hasTurn ? [] : files
        if hasTurn { turn.files = files }
    }
}
