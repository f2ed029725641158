/// What each owner holds of a resource that is refused, not queued, when it runs out.
///
/// One owner alone reaches the limit. Above it, an owner may hold no more than is still free of the reserve. With a
/// reserve as large as the limit, this is the rule of `SharedLimit`.
public struct SharedCount: Sendable {
    private var held: [String: Int] = [:]
    public private(set) var total: Int = 0

    public init() {}

    /// Adds `amount` to what the owner holds. Returns false, and adds nothing, if that exceeds the owner's share.
    public mutating func take(_ amount: Int = 1, for owner: String, limit: Int, reserve: Int) -> Bool {
        guard total + amount <= limit || held[owner, default: 0] + amount <= limit + reserve - total else {
            return false
        }
        if amount > 0 { held[owner, default: 0] += amount }
        total += amount
        return true
    }

    public mutating func release(_ amount: Int = 1, of owner: String) {
        let rest: Int = held[owner, default: 0] - amount
        held[owner] = rest > 0 ? rest : nil
        total -= amount
    }
}
