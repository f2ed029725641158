import FoundationEssentials
import SwiftProtobuf

extension ClusterState {
    public func secret(tenant: String, name: String) -> SecretRecord? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, name.utf8.count <= limits.identifierBytes else {
            return nil
        }
        return tables.secrets[BytesKey([tenant.utf8, name.utf8])]
    }

    /// Sorted by name.
    public func secrets(tenant: String) -> [(name: String, record: SecretRecord)] {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes else { return [] }
        let start = BytesKey([tenant.utf8, "".utf8])
        return tables.secrets.rows.from(start).lazy.prefix { $0.key.bytes.starts(with: start.bytes) }.map { row in
            (String(decoding: row.key.bytes.dropFirst(start.bytes.count), as: UTF8.self), row.value.record)
        }
    }

    /// The uploads that unfinished tasks name. Reads every task.
    public var uploadsInUse: Set<String> {
        var uploads: Set<String> = []
        for (key, row) in tables.tasks.rows where !row.record.status.isTerminal {
            uploads.formUnion(spec(of: key).uploads)
        }
        return uploads
    }

    /// The large checkpoints of the tasks that run, or can be resumed or backtested. Reads every task.
    public var largeCheckpoints: [(task: TaskKey, files: [ValueFile])] {
        var found: [(task: TaskKey, files: [ValueFile])] = []
        for (key, row) in tables.tasks.rows
        where row.record.checkpointFileBytes > 0
            && (!row.record.status.isTerminal || row.record.isResumable || row.record.recordDays > 0)
        {
            let details = checkpointRows(of: key, step: nil).map(\.value.record.details)
            found.append((key, details.filter(\.hasFile).map(\.file)))
        }
        return found
    }

    /// The IDs of the files of `largeCheckpoints`.
    public var checkpointFilesInUse: Set<String> { Set(largeCheckpoints.flatMap(\.files).map(\.id)) }
}

extension SecretRecord {
    public func isUsable(by user: String) -> Bool { owner == user || users.contains(user) || users.contains("*") }
}

extension PinnedCommit {
    public init(_ commit: String, of target: String) {
        self.init()
        (self.target, self.commit) = (Data(SHA256.hash(Array(target.utf8)).bytes), commit)
    }
}

extension TaskRecord {
    public func pinnedCommit(of target: String) -> String? {
        let digest = PinnedCommit("", of: target).target
        return pins.first { $0.target == digest }?.commit
    }
}
