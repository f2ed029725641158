extension OrderedMap: Sequence {
    typealias Element = (key: Key, value: Value)

    /// Walks the map as it was when the iterator was made.
    struct Iterator: IteratorProtocol {
        private let root: Node?
        /// Nil at the end. The next leaf is searched from the root, because keeping the path would allocate.
        private var place: (leaf: Node, index: Int)?

        fileprivate init(from root: Node?) {
            self.root = root
            place = root.map { ($0.firstLeaf, 0) }
        }

        /// Starts at the first key that is not less than `key`.
        fileprivate init(from root: Node?, startingAt key: Key) {
            self.root = root
            place = root?.firstPlace(from: key, isIncluded: true)
        }

        mutating func next() -> Element? {
            if let (leaf, index) = place, index == leaf.keys.count {
                place = root?.firstPlace(from: leaf.keys[index - 1], isIncluded: false)
            }
            guard let (leaf, index) = place else { return nil }
            place?.index = index + 1
            return (leaf.keys[index], leaf.values[index])
        }
    }

    func makeIterator() -> Iterator { Iterator(from: root) }
    var underestimatedCount: Int { count }

    /// The elements from `key` on, `key` itself included if it is there.
    func from(_ key: Key) -> OrderedMapTail<Key, Value> { OrderedMapTail(map: self, start: key) }

    fileprivate func makeIterator(startingAt key: Key) -> Iterator { Iterator(from: root, startingAt: key) }
}

/// The end of a map that begins at a key.
struct OrderedMapTail<Key: Comparable & Sendable, Value: Sendable>: Sequence {
    fileprivate let map: OrderedMap<Key, Value>
    fileprivate let start: Key

    func makeIterator() -> OrderedMap<Key, Value>.Iterator { map.makeIterator(startingAt: start) }
}

/// An ordered set with the same properties as `OrderedMap`.
struct OrderedSet<Element: Comparable & Sendable>: Sequence, Sendable {
    struct Member: Sendable {}
    private(set) var members = OrderedMap<Element, Member>()

    var count: Int { members.count }
    var isEmpty: Bool { members.isEmpty }
    var first: Element? { members.first?.key }

    mutating func insert(_ element: Element) { members.updateValue(Member(), forKey: element) }
    mutating func remove(_ element: Element) { members.removeValue(forKey: element) }
    func makeIterator() -> some IteratorProtocol<Element> { members.lazy.map { $0.key }.makeIterator() }
    func from(_ element: Element) -> some Sequence<Element> { members.from(element).lazy.map { $0.key } }
    func first(from element: Element) -> Element? { members.first(from: element)?.key }
}
