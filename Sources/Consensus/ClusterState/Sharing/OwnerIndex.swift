/// The rows of a table by owner, so that a full table can drop those of the owner who has most.
struct OwnerIndex<Element: Comparable & Sendable>: Sendable {
    private struct Rank: Comparable {
        let count: Int
        let first: Element

        init?(_ elements: OrderedSet<Element>) {
            guard let first = elements.first else { return nil }
            self.first = first
            count = elements.count
        }

        static func < (left: Rank, right: Rank) -> Bool {
            left.count == right.count ? left.first < right.first : left.count > right.count
        }
    }

    private var owners: OrderedMap<UserKey, OrderedSet<Element>> = OrderedMap()
    private var ranks: OrderedSet<Rank> = OrderedSet()

    /// The least element of the owners who have most.
    var firstOfLargest: Element? { ranks.first?.first }

    mutating func insert(_ element: Element, of owner: String) { change(UserKey(owner)) { $0.insert(element) } }

    mutating func remove(_ element: Element, of owner: String) { change(UserKey(owner)) { $0.remove(element) } }

    private mutating func change(_ owner: UserKey, _ body: (inout OrderedSet<Element>) -> Void) {
        var elements: OrderedSet<Element> = owners.removeValue(forKey: owner) ?? OrderedSet()
        if let old = Rank(elements) { ranks.remove(old) }
        body(&elements)
        guard let new = Rank(elements) else { return }
        ranks.insert(new)
        owners.updateValue(elements, forKey: owner)
    }
}
