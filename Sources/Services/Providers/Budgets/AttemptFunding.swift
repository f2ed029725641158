/// Passes each attempt of one request through the limits of the request, of its task and of its payer.
struct AttemptFunding {
    /// What an attempt may spend.
    struct Grant: Sendable {
        var expectedCost = MicroUSD.zero
        var worstCost = MicroUSD.zero
        /// A response without an output limit is cut at this cost.
        var costLimit: MicroUSD?
        var reservation: CallReservation?
    }

    enum Outcome {
        case granted(Grant)
        /// The budget of the request or the task may still cover another provider.
        case tooExpensive
        case refused(RoutingError)
    }

    /// A call that starts in the last tenth of its request's time would probably be paid for and time out.
    private static let timeKeptForCall = 0.1

    private let router: ProviderRouter
    private let isPayerLimited: Bool
    /// Whether a limit applies that other requests share.
    let hasBudget: Bool
    /// The cost of the failed attempts that the task's budget knows of.
    private var passedOn = MicroUSD.zero

    /// Nil if no limit applies.
    init?(for call: RoutedCall, router: ProviderRouter, hasConfiguredLimits: Bool) {
        self.router = router
        isPayerLimited = hasConfiguredLimits || !call.options.account.quotas.isEmpty
        hasBudget = isPayerLimited || call.options.taskBudget != nil
        let isRequestLimited = call.options.maximumCost != nil || call.options.hardCostLimit != nil
        guard hasBudget || isRequestLimited else { return nil }
    }

    /// Waits for other requests' reservations only if no attempt of this request is running.
    /// - Parameter spent: the cost of the attempts that have ended.
    mutating func fund(
        _ call: RoutedCall, at provider: ProviderConfiguration, spent: MicroUSD, beside running: [Grant]
    ) async -> Outcome {
        let options = call.options
        let price = provider.price(of: call.kind)
        let worstUsage = call.worstCase(at: provider)
        var grant = Grant(expectedCost: price.cost(of: call.estimate), worstCost: price.cost(of: worstUsage))
        let expected = running.reduce(spent + grant.expectedCost) { $0 + $1.expectedCost }
        if let most = options.maximumCost, expected > most { return .tooExpensive }

        if let budget = options.taskBudget, running.isEmpty {
            let limit = await budget.coverAttempt(after: spent - passedOn, within: call.end - .now)
            passedOn = spent
            guard let limit, grant.expectedCost.amount <= limit.amount else { return .tooExpensive }
            if options.hardCostLimit != nil { grant.costLimit = limit }
        } else if options.taskBudget == nil, let limit = options.hardCostLimit {
            let left = running.reduce(limit - spent) { $0 - $1.worstCost }
            guard grant.expectedCost <= left else { return .tooExpensive }
            grant.costLimit = left
        }

        if isPayerLimited {
            do throws(RoutingError) {
                grant.reservation = try await router.reserve(
                    Spending(worstUsage, cost: grant.worstCost),
                    expected: Spending(call.estimate, cost: min(grant.expectedCost, grant.worstCost)),
                    for: options.account, during: (call.end - max(.zero, options.budget))...call.end,
                    until: running.isEmpty ? call.end - options.budget * Self.timeKeptForCall : nil)
            } catch {
                return .refused(error)
            }
        }

        // Either call may turn out to be the slower one, which outlasts the request's first reservation.
        if let budget = options.taskBudget, let other = running.map(\.worstCost).max(),
            await !budget.coverHedge(max(other, grant.worstCost), for: call.end - .now)
        {
            router.release(grant.reservation)
            return .tooExpensive
        }
        return .granted(grant)
    }
}
