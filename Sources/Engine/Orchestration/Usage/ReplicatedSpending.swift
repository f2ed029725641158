import ClusterState
import FoundationEssentials
import JSON
import Providers
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry

/// The router's view of the current state. The shares of a budget are one document.
struct ReplicatedSpending: SpendingLog {
    private static let collection = "budget_shares"

    private let state: ClusterState
    private let now: WallTime
    private let node: NodeID
    let lastReport: UInt64?

    init(of cluster: Cluster) {
        state = cluster.state
        now = cluster.wallTime
        let identity = cluster.identity
        node = identity.node
        lastReport = state.lastSpendingReport(of: Envelope.Session(node: identity.node, boot: identity.boot))
    }

    var peers: [BudgetPeer] {
        guard state.machineVersion >= ClusterState.documentsSince else { return [] }
        return state.nodes.filter { $0.id != node }.map { peer in
            BudgetPeer(
                id: peer.id.rawValue, isUp: peer.status != .left,
                isUpgraded: peer.record.machineVersionMax >= ClusterState.budgetSharesSince)
        }
    }

    func spentToday(tenant: String, principal: String?) -> MicroUSD {
        let day = state.spendingDay(at: now)
        guard let principal else { return MicroUSD(Int64(clamping: state.spending(tenant: tenant, on: day))) }
        return MicroUSD(Int64(clamping: state.spending(tenant: tenant, principal: principal)?.microUSD(on: day) ?? 0))
    }

    func spenders(tenant: String) -> [String] { state.spenders(tenant: tenant, on: state.spendingDay(at: now)) }

    func used(by holder: Quota.Holder, tenant: String) -> Quota.Used { state.used(by: holder, tenant: tenant, at: now) }

    func refreshed(_ quota: Quota, tenant: String) -> Quota { state.refreshed(quota, tenant: tenant) }

    // MARK: Shares

    var budgetsWithShares: [String] { state.documents(Cluster.defaultTenant, Self.collection).map(\.id) }

    func shares(ofBudget id: String) -> BudgetShares {
        var shares = BudgetShares(budgetID: id)
        guard let record = state.document(Cluster.defaultTenant, Self.collection, id)?.record else { return shares }
        shares.revision = record.revision
        for entry in JSONValue.read([UInt8](record.body))?.arrayValue ?? [] {
            guard let node = entry["node"]?.stringValue.flatMap({ UInt64($0) }),
                let amount = entry["amount"]?.integerValue
            else { continue }
            shares.byNode[node] = BudgetShare(amount: amount, needsMore: entry["needs_more"]?.boolValue == true)
        }
        return shares
    }

    /// The command is stale if another node has changed the shares meanwhile.
    static func storing(_ shares: BudgetShares) -> Command.OneOf_Body {
        var change = DocumentChange()
        change.collection = collection
        change.id = shares.budgetID
        change.isConditional = true
        change.observedRevision = shares.revision
        let body = JSONWriter.document { json in
            json.array(of: shares.byNode.sorted { $0.key < $1.key }) { json, entry in
                json.object { json in
                    json.field("node", String(entry.key))
                    json.field("amount", entry.value.amount)
                    json.field("needs_more", entry.value.needsMore)
                }
            }
        }
        if !shares.byNode.isEmpty { change.record.body = Data(body) }
        return .documentsChanged(.with { $0.changes = [change] })
    }
}
