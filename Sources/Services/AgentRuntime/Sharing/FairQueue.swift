/// A queue in which owners take turns.
///
/// The next element is the oldest one of the owner who holds least of the resource. Among equals, the owner who has
/// waited longest goes first. Finding that owner takes time in proportion to the number of owners.
public struct FairQueue<Element> {
    fileprivate struct Line {
        var waiting: [Element] = []
        var held: Int = 0
        var turn: UInt64
    }

    private var lines: [String: Line] = [:]
    private var lastTurn: UInt64 = 0
    /// The waiting elements of all owners.
    public private(set) var count: Int = 0

    public init() {}

    /// One owner alone can queue `limit` elements. The others share as many again, and none of them may have more than
    /// is still free.
    public func hasRoom(for owner: String, limit: Int) -> Bool {
        (count + (lines[owner]?.waiting.count ?? 0)) / 2 < limit
    }

    public func held(by owner: String) -> Int { lines[owner]?.held ?? 0 }

    public mutating func append(_ element: Element, for owner: String) {
        change(owner) { $0.waiting.append(element) }
    }

    /// The element whose turn it is, among the first elements of all owners that satisfy `isEligible`.
    public func first(
        where isEligible: (_ owner: String, Element) -> Bool = { _, _ in true }
    ) -> (owner: String, element: Element)? {
        var best: (owner: String, element: Element, rank: (Int, UInt64))?
        for (owner, line) in lines {
            guard let element = line.waiting.first else { continue }
            if let best, best.rank < (line.held, line.turn) { continue }
            if isEligible(owner, element) { best = (owner, element, (line.held, line.turn)) }
        }
        return best.map { ($0.owner, $0.element) }
    }

    /// Removes the owner's first element. The owner holds `weight` more until `finish`.
    public mutating func start(_ owner: String, weight: Int = 1) {
        change(owner, endsTurn: true) { line in
            line.held += weight
            if !line.waiting.isEmpty { line.waiting.removeFirst() }
        }
    }

    /// The owner holds `weight` more until `finish`, without having waited for it.
    public mutating func hold(_ weight: Int, for owner: String) {
        change(owner) { $0.held += weight }
    }

    public mutating func finish(_ owner: String, weight: Int = 1) {
        change(owner, endsTurn: true) { $0.held -= weight }
    }

    /// Removes and returns the owner's first waiting element that matches.
    @discardableResult
    public mutating func remove(of owner: String, where matches: (Element) -> Bool) -> Element? {
        guard let index = lines[owner]?.waiting.firstIndex(where: matches) else { return nil }
        return change(owner) { $0.waiting.remove(at: index) }
    }

    /// Removes and returns all waiting elements.
    public mutating func removeAll() -> [Element] {
        let elements: [Element] = lines.values.flatMap(\.waiting)
        for owner in Array(lines.keys) { change(owner) { $0.waiting = [] } }
        return elements
    }

    /// Replaces all waiting elements. Owners who still wait keep their turns.
    public mutating func replaceAll(with elements: some Sequence<(owner: String, element: Element)>) {
        for index in lines.values.indices { lines.values[index].waiting = [] }
        count = 0
        for (owner, element) in elements { append(element, for: owner) }
        lines = lines.filter { $0.value.held > 0 || !$0.value.waiting.isEmpty }
    }

    private mutating func change<Value>(_ owner: String, endsTurn: Bool = false, _ body: (inout Line) -> Value) -> Value
    {
        lastTurn += 1
        var line: Line = lines.removeValue(forKey: owner) ?? Line(turn: lastTurn)
        if endsTurn { line.turn = lastTurn }
        count -= line.waiting.count
        let value: Value = body(&line)
        count += line.waiting.count
        if line.held > 0 || !line.waiting.isEmpty { lines[owner] = line }
        return value
    }
}

extension FairQueue: Sendable where Element: Sendable {}
extension FairQueue.Line: Sendable where Element: Sendable {}

/// The user on whose behalf the current task uses the node's shared pools.
public enum WorkOwner {
    /// Empty for the node's own work.
    @TaskLocal public static var current: String = ""
}
