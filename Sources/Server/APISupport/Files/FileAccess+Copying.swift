package import APICore
import Access
import AgentRuntime
package import ClusterState
import Orchestration
package import Storage
import SwiftProtobuf

/// Gives a task or a conversation the files that its input names.
extension FileAccess {
    /// The most references in one value that are looked up.
    private static let referencesPerValue = 1_000
    /// A file can move to a task while another request copies it.
    private static let copyAttempts = 3

    /// The references in a value, if the cluster has files.
    package func references(in json: [UInt8]) throws(Problem) -> [FileReference] {
        guard isActive else { return [] }
        let found = FileReference.all(in: json)
        guard found.count <= Self.referencesPerValue else {
            throw Problem(.tooLarge, "the value names \(found.count) files; the limit is \(Self.referencesPerValue)")
        }
        return found
    }

    /// Makes sure that the destination has a file, if the caller may read it.
    /// - Parameter name: a file's ID, or `upload:ID`.
    /// - Returns: the copy that was read, or nil if the caller may read none.
    package func provide(_ name: String, to destination: FileDestination, for call: Call) async throws(Problem)
        -> Attachment?
    {
        let store = try store()
        if let upload = RemoteInput.uploadID(in: name) { return try await copy(upload: upload, to: destination, call) }
        if case .conversation = destination.owner,
            let own = try await file(name, of: destination.owner, tenant: destination.tenant)
        {
            // The route has checked that the caller may read the conversation.
            guard call.caller.conversationToken == nil || own.isFromToken else { return nil }
            if !own.isFromToken { try requireUnredactedAccess(to: own, call) }
            try await Problem.offLoop { try await store.keep(own.stored) }
            return own
        }
        guard call.caller.conversationToken == nil else { return nil }
        var attempt = 1
        while let source = try await file(name, readableBy: call) {
            do throws(Problem) {
                try await copy(source, to: destination)
                return source
            } catch {
                guard error.code == .valueLost, attempt < Self.copyAttempts else { throw error }
                attempt += 1
            }
        }
        return nil
    }

    /// Copies those of the files that one task has, if the caller may read that task's files. A worker has chosen the
    /// references, so they must not reach anything else that the caller may read.
    package func copy(_ files: [FileReference], of task: TaskKey, to destination: FileDestination, for call: Call)
        async throws(Problem)
    {
        guard !files.isEmpty else { return }
        let owner = try await owner(of: task)
        guard owner != destination.owner, try await mayRead(owner, call) else { return }
        for reference in files {
            guard let source = try await file(reference.id, of: owner, tenant: task.tenant) else { continue }
            try await copy(source, to: destination)
        }
    }

    /// A request in the name of the user of a task or a backtest. Nil if that user has no account.
    package func request(by grant: Grant) -> Call? {
        accounts.principal(of: grant).map { Call(posting: [], to: TaskSubmission.route.path, as: $0) }
    }

    private func copy(_ source: Attachment, to destination: FileDestination) async throws(Problem) {
        let store = try store()
        try await Problem.offLoop { try await store.copy(source, to: destination) }
        count(source.reference, as: "copy")
    }

    private func copy(upload id: String, to destination: FileDestination, _ call: Call) async throws(Problem)
        -> Attachment?
    {
        let store = try store()
        guard call.caller.conversationToken == nil, let upload = try await store.files.upload(id, of: call.caller)
        else { return nil }
        let file = try await Problem.offLoop {
            var reader = store.files.reader(of: upload)
            return try await store.write(
                name: upload.name, claimedType: "", to: destination, expectedBytes: upload.bytes
            ) { try await reader.next() }
        }
        count(file.reference, as: "copy")
        return file
    }
}
