import APICore
import APISupport
import HTTPTypes
import Providers

extension RoutingOptions {
    /// What a request says about how it shall be answered.
    init(
        _ call: Call, _ choice: ModelChoice, _ limits: APILimits, timeout: Duration, account: SpendingAccount
    ) throws(Problem) {
        let seconds = try Self.seconds(call, .amasTimeout, in: 1...limits.modelSeconds)
        self.init(account: account, budget: seconds.map { .seconds($0) } ?? timeout)
        strategy = choice.strategy
        providers = choice.providers
        models = choice.models
        keepsOrder = choice.isOrdered
        executor = LoopExecutor.current
        let prefix = "max-age="
        cacheLifetime = try Self.seconds(call, .amasCache, prefix: prefix, in: 1...limits.cacheSeconds).map {
            .seconds($0)
        }
        finishesAbandonedCalls = true
        if let text = call.header(.amasBudget) {
            guard let dollars = Double(text), dollars > 0, dollars <= limits.budgetUSD else {
                throw .badRequest("X-Amas-Budget-USD", "must be a number above 0 and at most \(Int(limits.budgetUSD))")
            }
            maximumCost = MicroUSD(Int64((dollars * 1_000_000).rounded(.up)))
        }
    }

    private static func seconds(
        _ call: Call, _ name: HTTPField.Name, prefix: String = "", in range: ClosedRange<Int64>
    ) throws(Problem) -> Int64? {
        guard let text = call.header(name) else { return nil }
        guard text.hasPrefix(prefix), let seconds = Int64(digits: text.dropFirst(prefix.count)), range.contains(seconds)
        else {
            throw .badRequest(
                name.rawName, "must be \(prefix)SECONDS, from \(range.lowerBound) to \(range.upperBound)")
        }
        return seconds
    }
}
