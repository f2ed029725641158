import ClusterState
import Logging
import Providers
import RaftServer

/// Writes this node's spending and its shares of budgets to the log (`docs/design/budgets.md`).
struct BudgetAgreement: Sendable {
    /// How soon a node notices that another one needs its share.
    private static let tick = Duration.milliseconds(100)
    private static let shortestPause = Duration.milliseconds(5)
    private static let reportInterval = Duration.seconds(1)
    private static let accountsPerReport = 256

    let router: ProviderRouter
    let cluster: Cluster
    let logger: Logger
    let wakeUps: AsyncStream<Void>
    let wake: AsyncStream<Void>.Continuation
    /// Has an element after a model call or an applied entry. An idle node has no ticks until then.
    let changes: AsyncStream<Void>

    /// Call this before the router serves a request.
    func recoverSpending() {
        router.recover(cluster.pendingSpending.recovered, accountsPerReport: Self.accountsPerReport)
    }

    /// Runs until it is cancelled.
    func run() async {
        let (saves, save) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { group in
            group.addTask { await write() }
            group.addTask { for await _ in saves { await saveSpending() } }
            // This goes on while a write waits for a quorum.
            for await _ in changes {
                var isIdle = false
                while !isIdle, (try? await Task.sleep(for: Self.tick)) != nil {
                    // One more tick follows the last activity, and saves that nothing is at risk.
                    isIdle = router.isBudgetKeeperIdle
                    router.admitWaitingCalls()
                    wake.yield()
                    save.yield()
                }
            }
        }
    }

    private func write() async {
        var lastReport = ContinuousClock.now
        for await _ in wakeUps {
            let plan = router.planBudgets()
            guard await propose(plan.changes) else { return }
            if plan.isReportUrgent || ContinuousClock.now - lastReport >= Self.reportInterval {
                lastReport = .now
                if await !reportSpending() { try? await Task.sleep(for: Self.reportInterval) }
                router.admitWaitingCalls()
            }
            try? await Task.sleep(for: Self.shortestPause)
        }
    }

    /// Returns false if the node stops before every change has an outcome.
    private func propose(_ changes: [BudgetShares]) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            for change in changes { group.addTask { await propose(change) } }
            var areDecided = true
            for await isDecided in group where !isDecided { areDecided = false }
            return areDecided
        }
    }

    private func propose(_ change: BudgetShares) async -> Bool {
        do throws(RequestError) {
            let outcome = try await cluster.proposeUntilApplied(
                ReplicatedSpending.storing(change), tenant: Cluster.defaultTenant, booking: nil)
            router.admitWaitingCalls()
            if case .rejected(.stale) = outcome { wake.yield() }
            return true
        } catch {
            if case .stopped = error { return false }
            return !Task.isCancelled
        }
    }

    /// Reports the last spending, and returns the shares that no call uses. Call this after `run` has returned.
    func stop() async {
        await saveSpending()
        await handOver()
        await saveSpending()
    }

    private func saveSpending() async {
        await cluster.pendingSpending.save(identifiesReports: cluster.state.keepsReservations) { router.spendingAtRisk }
    }

    private func handOver() async {
        // The first round may only repeat earlier reports.
        guard await reportSpending(), await reportSpending() else { return }
        for change in router.surrenderBudgets() {
            guard (try? await cluster.propose(ReplicatedSpending.storing(change))) != nil else { return }
        }
    }

    /// Returns whether the log has accepted all reports.
    private func reportSpending() async -> Bool {
        let reports = router.spendingReports(accountsPerReport: Self.accountsPerReport)
        // If the file still had these amounts as unreported, the next boot would count them again.
        if !reports.isEmpty { await saveSpending() }
        for report in reports {
            do throws(RequestError) {
                let outcome = try await cluster.propose(
                    .spendingReported(SpendingReported(report, in: cluster.state, at: cluster.wallTime)),
                    tenant: report.tenant)
                // Older members do not know the command yet. The log accepts reports only in their order.
                if case .rejected = outcome { return false }
                router.settleSpending(report.number)
            } catch {
                logger.info(
                    "spending report failed; will retry",
                    metadata: ["accounts": "\(report.spending.count)", "reason": "\(error)"])
                return false
            }
        }
        return true
    }
}
