/// Numbers the tool calls of a stream from 0 without gaps, whatever the vendor numbers them by: an index from 0 or 1, an
/// index that is 0 for all and an id that differs, an id alone, or nothing but their order.
struct ToolCallNumbers: Sendable {
    private var known: [(index: Int?, id: String?)] = []

    /// The number of the call to which a piece with this index and this id belongs.
    mutating func number(index: Int?, id: String?) -> Int {
        let id = id.flatMap { $0.isEmpty ? nil : $0 }
        let place = known.lastIndex { call in
            (index == nil || call.index == index) && (id == nil || call.id == nil || call.id == id)
        }
        if let place { return place }
        known.append((index, id))
        return known.count - 1
    }

    /// The number of a call that comes whole.
    mutating func next() -> Int {
        known.append((nil, nil))
        return known.count - 1
    }
}
