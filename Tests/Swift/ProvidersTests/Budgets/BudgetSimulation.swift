@testable import Providers

/// Three keepers whose views of one log lag at random. The user's and the cluster's budget are both `limit`.
struct BudgetSimulation {
    struct Node {
        var keeper: BudgetKeeper
        var applied = 0
        var running: [CallReservation] = []
        var proposals: [BudgetShares] = []
    }

    static let limit: Int64 = 1_000_000
    static let payer = Payer(SpendingAccount(principal: "user"))

    var random: SplitMix64
    var nodes = (0..<3).map { Node(keeper: BudgetKeeper(node: UInt64($0))) }
    /// This node neither reads nor writes the log, and the others consider it down.
    var cutOff: Int?
    private(set) var states = [TestSpendingLog()]
    private(set) var spent: Int64 = 0
    private(set) var largestCall: Int64 = 0
    private(set) var spentAtFirstRefusal: Int64?
    private var now = ContinuousClock.now

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    var isIdle: Bool { nodes.allSatisfy { $0.running.isEmpty && $0.keeper.queues.isEmpty } }

    mutating func submit(worstCase: Int64, at node: Int) {
        let spending = Self.spending(worstCase)
        let call = CallReservation(payer: Self.payer, worstCase: spending, expected: spending)
        _ = nodes[node].keeper.enqueue(BudgetKeeper.Waiter(call: call, quotas: [], since: now, resume: { _ in }))
        decide(at: node)
    }

    mutating func finishCall(at node: Int, cost: Int64) {
        let call = nodes[node].running.removeLast()
        spent += cost
        largestCall = max(largestCall, cost)
        nodes[node].keeper.ledger.book(Self.spending(cost), to: call.payer)
        nodes[node].keeper.ledger.release(call)
    }

    /// The vendor bills the running calls in full.
    mutating func crashAndRestart(_ node: Int) {
        for call in nodes[node].running {
            spent += call.worstCase.cost.amount
            largestCall = max(largestCall, call.worstCase.cost.amount)
        }
        var log = states[states.count - 1]
        log.reports[UInt64(node)] = nil
        states.append(log)
        var keeper = BudgetKeeper(node: UInt64(node))
        keeper.ledger.recover(nodes[node].keeper.ledger.atRisk, accountsPerReport: 1)
        nodes[node] = Node(keeper: keeper, applied: states.count - 1)
    }

    /// One random event on a node.
    mutating func step(at node: Int) {
        now += .milliseconds(20)
        switch Int.random(in: 0..<5, using: &random) {
        case 0:
            guard let worst = nodes[node].running.last?.worstCase.cost.amount else { break }
            let cost = min(worst, Int64.random(in: 0...(2 * worst), using: &random))
            finishCall(at: node, cost: cost)
        case 1 where nodes[node].proposals.isEmpty:
            let context = context(of: node)
            nodes[node].proposals = nodes[node].keeper.plan(context).changes.sorted { $0.budgetID < $1.budgetID }
        case 2 where node != cutOff: commitShare(of: node)
        case 3 where node != cutOff: commitReport(of: node)
        case 4 where node != cutOff:
            nodes[node].applied = Int.random(in: nodes[node].applied..<states.count, using: &random)
        default: break
        }
        decide(at: node)
    }

    private mutating func commitShare(of node: Int) {
        guard var change = nodes[node].proposals.popLast(), var log = states.last else { return }
        if log.shares(ofBudget: change.budgetID).revision == change.revision {
            change.revision = UInt64(states.count)
            log.documents[change.budgetID] = change.byNode.isEmpty ? nil : change
            states.append(log)
        }
        nodes[node].applied = states.count - 1
    }

    /// A report is committed in one step and settled in a later one.
    private mutating func commitReport(of node: Int) {
        guard let report = nodes[node].keeper.ledger.report(accountsPerReport: 1).first, var log = states.last else {
            return
        }
        if log.reports[UInt64(node)] == report.number {
            nodes[node].applied = states.count - 1
            nodes[node].keeper.ledger.settle(report.number)
        } else {
            log.reports[UInt64(node)] = report.number
            log.spent.merge(report.spending.mapValues(\.cost), uniquingKeysWith: +)
            states.append(log)
        }
    }

    private mutating func decide(at node: Int) {
        let context = context(of: node)
        for decision in nodes[node].keeper.decideWaiters(context) {
            switch decision.result {
            case .success(let call): nodes[node].running.append(call)
            case .failure: spentAtFirstRefusal = spentAtFirstRefusal ?? spent
            }
        }
    }

    private func context(of node: Int) -> BudgetKeeper.Context {
        var log = states[nodes[node].applied]
        log.reader = UInt64(node)
        log.peers = nodes.indices.filter { $0 != node }.map {
            BudgetPeer(id: UInt64($0), isUp: $0 != cutOff, isUpgraded: true)
        }
        var settings = RouterSettings()
        settings.dailyLimit = MicroUSD(Self.limit)
        settings.dailyLimitPerPrincipal = MicroUSD(Self.limit)
        return BudgetKeeper.Context(log: log, settings: settings, now: now)
    }

    private static func spending(_ cost: Int64) -> Spending {
        Spending(TokenUsage(input: 1, output: 1), cost: MicroUSD(cost))
    }
}
