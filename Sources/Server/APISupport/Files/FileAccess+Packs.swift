import APICore
import ClusterState
import Orchestration
import Storage
import SwiftProtobuf

/// Decides whether a pack whose lifetime has ended is still needed (`design/directories.md`).
extension FileAccess {
    private static let projectionPoll = Duration.milliseconds(100)
    private static let projectionPolls = 20

    func status(ofPack pack: Attachment) async -> FileOwner.Status {
        do throws(Problem) {
            let state = try await newest()
            if try await isNeeded(pack, in: state) { return .inUse }
            guard tasks.store != nil else { return .absent }
            // The projector extends the packs of resume data and records, which a removal then respects.
            for _ in 0..<Self.projectionPolls {
                let oldest = cluster.state.outbox(limit: 1, byteLimit: .max).first?.revision
                if oldest.map({ $0 > state.revision }) ?? true { return .absent }
                try? await Task.sleep(for: Self.projectionPoll)
            }
            return .inUse
        } catch {
            return .unknown
        }
    }

    private func isNeeded(_ pack: Attachment, in state: ClusterState) async throws(Problem) -> Bool {
        let tenant = pack.stored.tenant
        // Without PostgreSQL, resume data and records exist only in the state.
        func keepsCheckpoints(_ task: TaskView) -> Bool {
            tasks.store == nil && (task.record.isResumable || task.record.recordDays > 0)
        }
        if let task = TaskKey(tenant: tenant, id: pack.reference.packingTaskID).flatMap({ state.task($0) }),
            !task.status.isTerminal || keepsCheckpoints(task)
        {
            return true
        }
        guard case .conversation(let name, _) = pack.owner,
            let record = try await conversations.find(name, tenant: tenant, in: state)?.record
        else { return false }
        // The missing writes of a lost conversation can still return.
        if record.directory.packs.contains(pack.reference.id) || state.isLost(record) { return true }
        guard tasks.store == nil else { return false }
        // Any later turn may have begun with this pack.
        return (0...record.lastTurn).contains { number in
            state.turn(number, of: record)?.task.flatMap { state.task($0) }.map(keepsCheckpoints) == true
        }
    }
}
