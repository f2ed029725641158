import FoundationEssentials
import Raft
import SwiftProtobuf

/// Named secrets, and the commits that tasks read git repositories at.
extension ClusterState {
    mutating func apply(_ command: SecretChanged) -> Outcome {
        if let rejection = rejection(of: command) { return .rejected(rejection) }
        let key = BytesKey([entry.tenant.utf8, command.name.utf8])
        guard command.hasRecord else {
            return .done(count: tables.secrets.remove(key, &entry.changes) == nil ? 0 : 1)
        }
        var record = command.record
        (record.revision, record.updatedWall) = (currentRevision.rawValue, entry.wallTime)
        tables.secrets.put(record, at: key, &entry.changes)
        return .done(count: 1)
    }

    func rejection(of command: SecretChanged) -> Rejection? {
        if let field = problem(with: command) { return .invalid(field: field) }
        let known = tables.secrets[BytesKey([entry.tenant.utf8, command.name.utf8])]
        guard command.observedRevision == known?.revision ?? 0 else { return .stale }
        let fits = !command.hasRecord || known != nil || hasRoom(in: secretTable, for: command.record.owner)
        return fits ? nil : .tooMany(limit: UInt64(limits.secrets))
    }

    private func problem(with command: SecretChanged) -> String? {
        let record = command.record
        if !(1...limits.identifierBytes).contains(command.name.utf8.count) { return "name" }
        if record.origin.utf8.count > limits.originBytes { return "host" }
        if record.sealed.count > limits.sealedBytes || record.keyID.utf8.count > limits.identifierBytes {
            return "value"
        }
        if record.username.utf8.count > limits.principalBytes { return "username" }
        if record.apiKey.utf8.count > limits.credentialIDBytes { return "api_key" }
        let areBounded = (record.users + [record.owner]).allSatisfy { $0.utf8.count <= limits.principalBytes }
        return areBounded && record.users.count <= limits.secretUsers ? nil : "users"
    }

    mutating func apply(_ command: CommitPinned) -> Outcome {
        switch claim(command.taskID, epoch: command.epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, _):
            if record.pins.contains(where: { $0.target == command.pin.target }) {
                return .task(key, record.lastRevision)
            }
            guard command.pin.target.count == StateHash.byteCount, record.pins.count < limits.stepCount,
                (1...limits.identifierBytes).contains(command.pin.commit.utf8.count)
            else { return .rejected(.invalid(field: "pin")) }
            record.pins.append(command.pin)
            touch(&record)
            putTask(record, at: key)
            return .task(key, currentRevision)
        }
    }
}

extension TaskSpec {
    /// Whether it needs the machine version `ClusterState.inputsSince`.
    var namesInputs: Bool { !uploads.isEmpty || !secret.isEmpty || !baselineTaskID.isEmpty }
}
