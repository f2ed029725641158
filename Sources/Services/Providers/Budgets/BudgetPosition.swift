/// One node's view of one budget, and the rules that follow from it. `docs/design/budgets.md` proves their bound.
struct BudgetPosition {
    /// The limit less what the log has counted.
    let remaining: Int64
    /// What this node has spent and the log lacks.
    let unreported: Int64
    /// `unreported`, and the worst case of this node's running calls.
    let exposure: Int64
    /// Whether another node needs more than it can get.
    let isContended: Bool

    private let nodeCount: Int64
    private let defaultShare: Int64
    private let entry: BudgetShare?
    private var share: Int64
    /// `remaining` less the shares of the other nodes.
    private let available: Int64
    /// The most that this node uses while others need more.
    private let fairShare: Int64

    init(
        of budget: Budget, logged: Int64, unreported: Int64, reserved: Int64, shares: BudgetShares, node: UInt64,
        peers: [BudgetPeer]
    ) {
        remaining = budget.limit - logged
        self.unreported = unreported
        exposure = unreported + reserved
        nodeCount = Int64(peers.count + 1)
        // The default shares add up to a tenth of a budget, and to half of a minute's tokens.
        defaultShare = max(1, budget.limit / (budget.kind == .tokenRate ? 2 : 10) / nodeCount)
        entry = shares.byNode[node]
        share = peers.isEmpty ? .max : entry?.amount ?? defaultShare
        isContended = shares.isContended(by: peers)

        var ofPresent: Int64 = 0
        var ofAbsent: Int64 = 0
        var defaultsOfAbsent: Int64 = 0
        for peer in peers {
            let amount = shares.byNode[peer.id]?.amount
            if peer.isUp, peer.isUpgraded || amount != nil {
                ofPresent += amount ?? defaultShare
            } else if budget.kind != .tokenRate {
                ofAbsent += amount ?? 0
                if amount == nil { defaultsOfAbsent += defaultShare }
            }
        }
        // An absent node cannot return its default share. One node at a time may spend it.
        available = remaining - ofAbsent - (ofPresent > 0 ? ofPresent + defaultsOfAbsent : 0)
        fairShare = isContended ? max(1, (remaining - ofAbsent) / nodeCount) : .max
    }

    var isSpent: Bool { unreported >= remaining }

    /// Does not depend on the size of the call, so a large call waits no longer than a small one.
    var admitsCall: Bool { exposure < min(share, available, fairShare) }

    /// A lower share binds from the moment it is proposed.
    mutating func anticipate(_ proposed: BudgetShare?) { share = min(share, proposed?.amount ?? defaultShare) }

    /// An eighth stays free, so that the other nodes can go on if this one fails.
    private var obtainable: Int64 { max(0, min(available - available / 8, fairShare)) }

    /// - Parameter waiting: the worst case of the calls that wait for this budget.
    func needsMore(waiting: Int64) -> Bool { waiting > 0 && !admitsCall && exposure + waiting > obtainable }

    /// The entry that this node should have in the log; nil for the default share.
    /// - Parameter peak: the highest recent exposure.
    func wantedShare(waiting: Int64, peak: Int64, needsMore: Bool) -> BudgetShare? {
        guard nodeCount > 1 else { return nil }
        let inUse = min(share, exposure)
        let needed = waiting > 0 ? min((exposure + waiting) * 3 / 2, obtainable) : 0
        // Acquired ahead of need, so that calls do not wait for the log.
        let spare = isContended ? 0 : min(4 * peak, available / (2 * nodeCount))
        let target = max(inUse, needed, spare)
        if !isContended, !needsMore, target <= defaultShare { return nil }

        let isWorthWriting: Bool
        if target > share {
            isWorthWriting = waiting > 0 && !admitsCall ? target > exposure : target >= 2 * share
        } else {
            isWorthWriting = target == 0 || target < (isContended ? share - share / 8 : share / 2)
        }
        guard isWorthWriting || needsMore || entry != nil else { return nil }
        return BudgetShare(amount: isWorthWriting ? target : share, needsMore: needsMore)
    }
}

extension BudgetShares {
    func isContended(by peers: [BudgetPeer]) -> Bool { peers.contains { $0.isUp && byNode[$0.id]?.needsMore == true } }
}
