/// Rounds costs to the whole micro-dollars that the Raft log stores, and carries each remainder to the next cost with
/// the same key. The sum for a key is thus within half a micro-dollar, however small its calls are.
struct CostRounder<Key: Hashable & Sendable>: Sendable {
    private static var keys: Int { 10_000 }

    private var remainders = RecentValues<Key, Int64>(capacity: Self.keys)

    mutating func round(_ cost: MicroUSD, for key: Key) -> MicroUSD {
        guard cost.remainder != 0 else { return cost }
        let total = MicroUSD(cost.amount, remainder: cost.remainder + (remainders[key] ?? 0))
        remainders.set(total.remainder, for: key)
        return MicroUSD(total.amount)
    }
}
