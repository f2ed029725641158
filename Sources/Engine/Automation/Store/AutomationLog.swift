public import ClusterState
import Orchestration
public import RaftServer

/// What automation needs of the cluster.
public protocol AutomationLog: Sendable {
    var state: ClusterState { get }
    /// The state with every write that was acknowledged before the call.
    func newest() async throws(RequestError) -> ClusterState
    /// Returns once this node has applied the command.
    func propose(_ body: Command.OneOf_Body, act: Act?) async throws(RequestError) -> Outcome
}

let tenant: String = Cluster.defaultTenant

extension AutomationLog {
    /// The newest state, if the cluster's version has documents.
    func current() async throws(AutomationError) -> ClusterState {
        let state: ClusterState
        do throws(RequestError) {
            state = try await newest()
        } catch {
            throw .read(error)
        }
        try state.requireDocuments()
        return state
    }

    /// - Returns: false if one of the transaction's conditions has failed.
    func commit(_ transaction: Transaction, act: Act? = nil) async throws(AutomationError) -> Bool {
        PendingCommits.current?.add(1)
        defer { PendingCommits.current?.add(-1) }
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.documentsChanged(transaction.command), act: act)
        } catch {
            throw .write(error)
        }
        guard case .rejected(let rejection) = outcome else { return true }
        guard rejection == .stale else { throw .rejected(rejection) }
        return false
    }
}

extension ClusterState {
    package func requireDocuments() throws(AutomationError) {
        guard machineVersion < Self.documentsSince else { return }
        throw .conflict(
            "integrations, rules, schedules, callback_url and run_at need state machine version "
                + "\(Self.documentsSince), which starts once all nodes have been upgraded")
    }
}
