/// Lays the bytes of items end to end, in packs of bounded size.
struct PackBuilder<Item> {
    struct Pack {
        var bytes: [UInt8] = []
        var members: [(item: Item, range: Range<Int>)] = []
    }

    private(set) var packs: [Pack] = []

    /// Leaves out an item that is empty, or too large for a command.
    mutating func add(_ bytes: ArraySlice<UInt8>, for item: Item) {
        guard (1...FoldLimits.commandBytes).contains(bytes.count) else { return }
        if packs.last.map({ $0.bytes.count + bytes.count > FoldLimits.packBytes }) ?? true { packs.append(Pack()) }
        let last = packs.count - 1
        let start = packs[last].bytes.count
        packs[last].bytes.append(contentsOf: bytes)
        packs[last].members.append((item, start..<start + bytes.count))
    }
}
