public import ClusterState
import Logging
import Raft
public import RaftServer
public import Storage

/// What continuing from rolled-back data directories keeps and undoes.
public struct RollbackPlan: Sendable {
    public let generation: UInt16
    /// The tasks of the state that PostgreSQL has changed since.
    public let laterOutcomes: [LaterOutcome]
    /// The audit records of the changes that are undone.
    public let undone: [String]
}

public enum RollbackError: Error, Sendable {
    case notRolledBack
    /// Another request is accepting the rollback, or the condition has ended meanwhile.
    case conflict
    case noGenerationLeft
    case read(RequestError)
    case write(RequestError)
    case store(StorageError)
}

extension RollbackCheck {
    /// Reads what `accept` would do, and changes nothing.
    public func plan() async throws(RollbackError) -> RollbackPlan {
        try await prepare().plan
    }

    /// Continues as a restore does: in a new generation, with the outcomes that PostgreSQL has. Work stays stopped until
    /// the last step, so an interrupted call can be repeated.
    public func accept(_ act: Act) async throws(RollbackError) -> RollbackPlan {
        let (state, found, plan) = try await prepare()
        var record = found
        record.status = .accepting
        record.generation = plan.generation
        try await commit(.documentsChanged(RollbackRecord.command(storing: record, in: state)))
        let accepting = cluster.state
        for command in GenerationRaised.commands(generation: plan.generation, adopting: plan.laterOutcomes)
        where accepting.generation < plan.generation || !command.laterOutcomes.isEmpty {
            try await commit(.generationRaised(command))
        }
        record.status = .accepted
        try await commit(.documentsChanged(RollbackRecord.command(storing: record, in: accepting)), act: act)
        logger.notice(
            "accepted the rollback of the data directories", metadata: ["generation": "\(plan.generation)"])
        return plan
    }

    private func prepare() async throws(RollbackError) -> (
        state: ClusterState, record: RollbackRecord, plan: RollbackPlan
    ) {
        let state: ClusterState
        do throws(RequestError) {
            state = try await cluster.read(.strong)
        } catch {
            throw .read(error)
        }
        guard let record = RollbackRecord(in: state), record.stopsWork, let own = ClusterIdentity(state) else {
            throw .notRolledBack
        }
        let plan: RollbackPlan
        do throws(StorageError) {
            plan = try await Self.exempting { () async throws(StorageError) in
                try await readPlan(for: record, in: state, of: own)
            }
        } catch {
            throw .store(error)
        }
        // This is the last generation that the schema can store.
        guard plan.generation <= Int16.max else { throw .noGenerationLeft }
        return (state, record, plan)
    }

    private func readPlan(
        for record: RollbackRecord, in state: ClusterState, of own: ClusterIdentity
    ) async throws(StorageError) -> RollbackPlan {
        let database = try await queries.progress()?.cluster ?? own
        guard database.clusterID == own.clusterID else { throw .foreignDatabase(clusterID: database.clusterID) }
        let fork = record.sharedThrough
        var outcomes: [LaterOutcome] = []
        if state.supportsRewrites { outcomes = try await queries.laterOutcomes(of: state, after: fork, in: database) }
        let undone = try await queries.undoneChanges(of: state, after: fork, keeping: outcomes, in: database)
        let next = UInt16(clamping: Int(max(state.generation, database.generation)) + 1)
        let isRepeated = record.status == .accepting && record.generation > database.generation
        return RollbackPlan(generation: isRepeated ? record.generation : next, laterOutcomes: outcomes, undone: undone)
    }

    private func commit(_ body: Command.OneOf_Body, act: Act? = nil) async throws(RollbackError) {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await cluster.propose(body, tenant: RollbackRecord.tenant, act: act)
        } catch {
            throw .write(error)
        }
        guard case .done = outcome else { throw .conflict }
    }
}
