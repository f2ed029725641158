/// Second calls for the sake of speed cost money and load: they may be a fixed share of all requests.
struct HedgeAllowance: Sendable {
    private var hundredths = 0
    /// What failovers have cost whose first call was only slow. New requests repay it before they add to the allowance.
    private var debt = 0

    /// Saved up in quiet times, for the moment in which a provider begins to hang.
    private static let most = 20 * 100

    mutating func requestBegan(percent: Int) {
        let repaid = min(debt, percent)
        debt -= repaid
        hundredths = percent == 0 ? 0 : min(hundredths + percent - repaid, Self.most)
    }

    /// Whether a request may leave a provider that seems to hang without using the allowance.
    var allowsFailover: Bool { debt == 0 }

    /// A call that seemed to hang has responded, so the second one was a hedge.
    mutating func chargeNeedlessFailover() { debt += 100 }

    /// Whether there is enough for another one.
    var isLeft: Bool { hundredths >= 100 }

    /// Checks and spends in one step, so that two requests cannot both get the last hedge.
    /// - Parameter mayBorrow: a request that may otherwise time out can borrow the rest of one hedge.
    mutating func take(mayBorrow: Bool) -> Bool {
        guard mayBorrow ? hundredths > 0 : isLeft else { return false }
        spend()
        return true
    }

    /// The second call did not start, or was a failover because the first one has timed out.
    mutating func refund() { hundredths = min(hundredths + 100, Self.most) }

    mutating func spend() { hundredths = max(hundredths - 100, -Self.most) }
}
