import AnalysisKit

extension QueryPlan {
    /// All plans of a document: `EXPLAIN (FORMAT JSON)`, or `YAML`.
    /// - Throws: `unreadable` for what is neither.
    static func plans(inDocument file: SourceFile, limits: Limits) throws(AgentError) -> [QueryPlan] {
        try DocumentNode.read(unframed(file), named: file.path, limits: limits).flatMap { document in
            (document.elements.isEmpty ? [document] : document.elements).compactMap { element in
                guard let root = element["Plan"] else { return nil }
                var plan = QueryPlan()
                plan.add(root, below: nil)
                return plan
            }
        }
    }

    /// Without the frame that psql draws around a value; each line stays where it is.
    private static func unframed(_ file: SourceFile) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(file.bytes.count)
        for place in file.lineStarts.indices {
            var line = file.lineBytes(place + 1)
            while let last = line.last, Ascii.isSpace(last) || last == 43 { line.removeLast() }
            let content = line.drop(while: Ascii.isSpace)
            let isFrame =
                content.starts(with: "QUERY PLAN".utf8) || content.starts(with: "---".utf8)
                || content.first == Ascii.openParenthesis && content.last == Ascii.closeParenthesis
            if !isFrame { bytes += line }
            bytes.append(Ascii.newline)
        }
        return bytes
    }

    private mutating func add(_ document: DocumentNode, below parent: Int?) {
        func number(_ name: String) -> Double? { document[name]?.number }
        let type = document["Node Type"]?.string ?? "unknown node"
        let join = document["Join Type"]?.string.map { $0 == "Inner" ? "" : "\($0) " } ?? ""
        let isParallel = document["Parallel Aware"]?.bool ?? false
        var kind = (isParallel ? "Parallel " : "") + type
        if !join.isEmpty { kind = kind.hasSuffix(" Join") ? "\(kind.dropLast(4))\(join)Join" : "\(kind) \(join)Join" }
        var node = Node(kind: kind, line: document["Node Type"]?.line ?? document.line)
        node.relation =
            ["Relation Name", "Index Name", "CTE Name", "Function Name"].lazy
            .compactMap { document[$0]?.text }.first
        node.estimatedRows = number("Plan Rows") ?? 0
        node.loops = number("Actual Loops") ?? 1
        node.actualRows = node.loops > 0 ? number("Actual Rows") : nil
        node.millisecondsPerLoop = number("Actual Total Time") ?? 0
        node.discardedRows = number("Rows Removed by Filter") ?? 0
        node.filter = document["Filter"]?.text
        node.workers = number("Workers Launched") ?? 0
        node.batches = max(1, number("Hash Batches") ?? number("HashAgg Batches") ?? 1)
        let workers = document["Workers"]?.elements ?? []
        for part in [document] + workers where part["Sort Space Type"]?.string == "Disk" {
            node.sortsOnDisk = true
            node.diskKilobytes += part["Sort Space Used"]?.number ?? 0
        }
        node.diskKilobytes += number("Disk Usage") ?? 0
        let index = add(node, below: parent)
        for child in document["Plans"]?.elements ?? [] { add(child, below: index) }
    }
}
