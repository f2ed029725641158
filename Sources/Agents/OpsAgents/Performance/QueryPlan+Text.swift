import AnalysisKit
import TextEncoding

extension QueryPlan {
    /// All plans of a text, such as what psql prints or `auto_explain` logs.
    static func plans(inText file: SourceFile, _ interrupt: Interrupt) throws(AgentError) -> [QueryPlan] {
        var plans: [QueryPlan] = []
        // The columns of the arrows lead from a node to its parent.
        var open: [(column: Int, node: Int)] = []
        for place in file.lineStarts.indices {
            if place.isMultiple(of: 1_024) { try interrupt.check() }
            let line = file.lineBytes(place + 1)
            // Longer lines are no plan's.
            guard line.count < 20_000 else { continue }
            if let (column, isRoot, node) = Self.node(line, at: place + 1) {
                if isRoot || plans.isEmpty {
                    plans.append(QueryPlan())
                    open = []
                }
                while let last = open.last, last.column >= column { open.removeLast() }
                open.append((column, plans[plans.count - 1].add(node, below: open.last?.node)))
            } else if let last = open.last, !plans.isEmpty {
                let text = String(decoding: line, as: UTF8.self).trimmed
                plans[plans.count - 1].change(last.node) { $0.read(text) }
            }
        }
        return plans
    }

    /// `->  Seq Scan on orders  (cost=0.00..1.00 rows=1 width=4) (actual time=0.01..0.02 rows=1 loops=1)`
    private static func node(_ line: ArraySlice<UInt8>, at number: Int) -> (column: Int, isRoot: Bool, node: Node)? {
        let measures = [" (cost=", " (actual "].lazy.compactMap { ByteSearch.first(Array($0.utf8), in: line) }.first
        guard let measures, ByteSearch.contains("rows=", in: line) else { return nil }
        var head = line.prefix(measures)
        let arrow = ByteSearch.first(Array("->  ".utf8), in: head)
        if let arrow { head = head.dropFirst(arrow + 4) }
        let name = String(decoding: head, as: UTF8.self).trimmed
        guard let first = name.utf8.first, Ascii.isLetter(first) else { return nil }
        let parts = name.split(separator: " on ", maxSplits: 1)
        var node = Node(kind: String(parts[0].split(separator: " using ")[0]), line: number)
        if parts.count == 2 { node.relation = parts[1].split(separator: " ").first.map(String.init) }
        let text = String(decoding: line.dropFirst(measures), as: UTF8.self)
        let halves = text.split(separator: "(actual ", maxSplits: 1, omittingEmptySubsequences: false)
        node.estimatedRows = Self.number("rows=", in: halves[0]) ?? 0
        if halves.count == 2 {
            node.actualRows = Self.number("rows=", in: halves[1])
            node.loops = Self.number("loops=", in: halves[1]) ?? 1
            node.millisecondsPerLoop = Self.number("..", in: halves[1]) ?? 0
        }
        return (arrow ?? -1, arrow == nil, node)
    }

    /// The number behind a mark.
    fileprivate static func number(_ mark: String, in text: some StringProtocol) -> Double? {
        guard let range = text.firstRange(of: mark) else { return nil }
        let digits = text[range.upperBound...].drop { $0 == " " }.prefix { $0.isNumber || $0 == "." }
        return Double(String(digits)).flatMap { $0.isFinite ? $0 : nil }
    }
}

extension QueryPlan.Node {
    /// A line below a node: `Rows Removed by Filter: 999`, `Sort Method: external merge  Disk: 10240kB`.
    fileprivate mutating func read(_ line: String) {
        if line.hasPrefix("Filter: ") {
            filter = String(line.dropFirst(8))
        } else if line.hasPrefix("Rows Removed by Filter: ") {
            discardedRows = QueryPlan.number(": ", in: line) ?? 0
        } else if line.hasPrefix("Workers Launched: ") {
            workers = QueryPlan.number(": ", in: line) ?? 0
        } else if line.contains("Sort Method: ") {
            // Each worker has a line of its own.
            sortsOnDisk = sortsOnDisk || line.contains("external")
            diskKilobytes += QueryPlan.number("Disk: ", in: line) ?? 0
        } else if line.contains("Batches: ") {
            batches = max(batches, QueryPlan.number("Batches: ", in: line) ?? 1)
            diskKilobytes += QueryPlan.number("Disk Usage: ", in: line) ?? 0
        }
    }
}
