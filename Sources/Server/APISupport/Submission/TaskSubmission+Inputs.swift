import APICore
import Access
import AgentRuntime
import ClusterState
import Egress
import Orchestration
import Storage
import SwiftProtobuf

// Whether the caller may use what a new task names: uploads, a secret and a baseline.
extension TaskSubmission {
    /// - Returns: the size of the task's uploads.
    func checkInputs(of draft: TaskDraft.Accepted, _ call: Call) async throws(Problem) -> UInt64 {
        let spec = draft.spec
        guard !(spec.uploads.isEmpty && draft.servers.isEmpty && spec.secret.isEmpty && spec.baselineTaskID.isEmpty)
        else {
            return 0
        }
        let files = try cluster.state.require(files)
        if !spec.secret.isEmpty { try await checkSecret(spec.secret, for: draft.servers, call) }
        if RemoteInput.uploadID(in: spec.baselineTaskID) != nil {
            try cluster.state.require(version: ClusterState.backtestsSince, for: "baseline_file")
        } else if !spec.baselineTaskID.isEmpty {
            try await checkBaseline(spec.baselineTaskID, call)
        }
        var bytes: UInt64 = 0
        for id in spec.uploads {
            guard let file = try await files.upload(id, of: call.caller) else { throw Self.missingUpload(id, spec) }
            bytes += UInt64(file.bytes)
        }
        return bytes
    }

    /// Before the task is proposed, so that its uploads cannot expire in between.
    func keepUploads(of spec: TaskSpec) async throws(Problem) {
        for id in spec.uploads {
            let files = try cluster.state.require(files)
            guard try await Problem.offLoop({ try await files.keep(id) }) else { throw Self.missingUpload(id, spec) }
        }
    }

    private static func missingUpload(_ id: String, _ spec: TaskSpec) -> Problem {
        let fields = [("target", spec.target), ("baseline_file", spec.baselineTaskID)]
        return .invalid(
            fields.first { RemoteInput.uploadID(in: $0.1) == id }?.0 ?? "parameters",
            "upload \(id) does not exist, has expired or belongs to another user")
    }

    func usableSecret(_ name: String, in field: String, _ call: Call) async throws(Problem) -> SecretRecord {
        try await require(.useSecrets, on: name, for: field, call)
        guard let record = try await newest().secret(tenant: call.tenant, name: name),
            record.isUsable(by: call.caller.name)
        else { throw .invalid(field, "does not exist, or is not shared with you") }
        if let reason = cluster.state.revocation(of: record, tenant: call.tenant) {
            throw .invalid(field, "no longer works, because \(reason); store it again")
        }
        return record
    }

    private func checkSecret(_ name: String, for servers: Set<Endpoint>, _ call: Call) async throws(Problem) {
        let record = try await usableSecret(name, in: "secret", call)
        guard servers.contains(where: { $0.description == record.origin }) else {
            throw .invalid("secret", "is bound to \(record.origin), and the task has no git or file URL there")
        }
    }

    private func checkBaseline(_ id: String, _ call: Call) async throws(Problem) {
        let missing = Problem.invalid("baseline_task_id", "task not found")
        guard let key = TaskKey(tenant: call.tenant, id: id) else { throw missing }
        try await requireReading(of: [id], in: "baseline_task_id", call)
        let status: TaskStatus
        do throws(Problem) {
            status = try await tasks.document(key, try await newest(), isStrong: true).status
        } catch {
            throw error.code == .notFound ? missing : error
        }
        guard status == .completed else {
            throw .invalid("baseline_task_id", "the task is \(status.name), not completed")
        }
    }
}
