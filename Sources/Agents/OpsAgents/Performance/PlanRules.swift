import AnalysisKit

/// What makes a plan slow, and where in it.
enum PlanRules {
    private static let discardingScan = Rule(
        id: "plan.discarding-scan", severity: .high, certainty: .measured,
        title: "A table is read for a few of its rows",
        description: "The scan reads every row and throws nearly all of them away.",
        remediation: "Create an index on the columns of the filter; a partial one where the filter is always the same.")
    private static let misestimate = Rule(
        id: "plan.misestimate", severity: .medium, certainty: .measured,
        title: "The planner expected other numbers of rows",
        description: "The plan above this node was chosen for a different amount of data.",
        remediation: "Run ANALYZE; for columns that depend on each other CREATE STATISTICS, for rare values a higher "
            + "statistics target.")
    private static let sortOnDisk = Rule(
        id: "plan.sort-on-disk", severity: .medium, certainty: .measured, title: "A sort that does not fit into memory",
        description: "The rows are sorted in temporary files.",
        remediation:
            "Create an index that has the rows in this order, sort fewer rows, or raise work_mem for this query.")
    private static let hashOnDisk = Rule(
        id: "plan.hash-on-disk", severity: .medium, certainty: .measured,
        title: "A hash table that does not fit into memory",
        description: "The rows are written to temporary files in batches and read again.",
        remediation: "Hash fewer rows and columns, or raise work_mem or hash_mem_multiplier for this query.")
    private static let manyRounds = Rule(
        id: "plan.nested-loop", severity: .medium, certainty: .measured, title: "A nested loop with many rounds",
        description: "The inner side is run again for each row of the outer one.",
        remediation: "Look at the estimate of the outer side: with the right one the planner would choose a hash join. "
            + "Make sure that the join's column has an index.")

    /// Fewer rows are read in no time.
    private static let manyRows = 10_000.0
    /// In milliseconds: a query that takes less has no need of any of this.
    private static let worthwhile = 5.0

    struct Match {
        var rule: Rule
        var node: Int
        var evidence: String
    }

    static func matches(_ plan: QueryPlan) -> [Match] {
        guard plan.isAnalyzed, let root = plan.nodes.indices.first else { return [] }
        let total = plan.time(root)
        // Without TIMING there are no times to judge by.
        guard total == 0 || total >= worthwhile else { return [] }
        return plan.nodes.indices.flatMap { index -> [Match] in
            let node = plan.nodes[index]
            guard node.actualRows != nil, node.loops > 0 else { return [] }
            return [scan(node, index), estimate(plan, index), loop(plan, index, total)].compactMap(\.self)
                + spills(plan, index)
        }
    }

    private static func scan(_ node: QueryPlan.Node, _ index: Int) -> Match? {
        let discarded = node.discardedRows * node.loops
        let read = discarded + node.allRows
        guard node.kind.hasSuffix("Seq Scan"), discarded >= manyRows, discarded >= 0.9 * read else { return nil }
        var rule = discardingScan
        if discarded < 10 * manyRows { rule.severity = .medium }
        let filter = node.filter.map { ", filter \($0)" } ?? ""
        return Match(
            rule: rule, node: index,
            evidence: "\(node.text): \(count(node.allRows)) of \(count(read)) rows kept\(filter)")
    }

    private static func estimate(_ plan: QueryPlan, _ index: Int) -> Match? {
        guard let factor = misjudged(plan, index) else { return nil }
        // The error begins where the nodes below were judged well.
        guard !plan.nodes[index].children.contains(where: { misjudged(plan, $0) != nil }) else { return nil }
        let node = plan.nodes[index]
        return Match(
            rule: misestimate, node: index,
            evidence: "\(node.text): \(count(node.actualRows ?? 0)) rows instead of \(count(node.estimatedRows)), "
                + "\(count(factor)) times as \(node.actualRows ?? 0 > node.estimatedRows ? "many" : "few")")
    }

    /// By which factor, where it matters.
    private static func misjudged(_ plan: QueryPlan, _ index: Int) -> Double? {
        let node = plan.nodes[index]
        // These two report no rows of their own.
        guard let actual = node.actualRows, node.loops > 0, !["BitmapAnd", "BitmapOr"].contains(node.kind) else {
            return nil
        }
        let factor = max(1, actual) / max(1, node.estimatedRows)
        if factor >= 10, node.allRows >= 1_000 { return factor }
        let isTooMany = factor <= 0.01 && node.estimatedRows >= manyRows && !node.mayBeStopped
        return isTooMany ? 1 / factor : nil
    }

    private static func loop(_ plan: QueryPlan, _ index: Int, _ total: Double) -> Match? {
        let node = plan.nodes[index]
        guard node.kind.hasPrefix("Nested Loop"), let inner = node.children.last else { return nil }
        let rounds = plan.nodes[inner].loops
        guard rounds >= manyRows, plan.time(inner) >= 0.3 * total else { return nil }
        var rule = manyRounds
        if rounds >= 10 * manyRows { rule.severity = .high }
        return Match(
            rule: rule, node: index, evidence: "\(node.text): \(count(rounds)) rounds of \(plan.nodes[inner].text)")
    }

    private static func spills(_ plan: QueryPlan, _ index: Int) -> [Match] {
        let node = plan.nodes[index]
        // Sorts and hashes have no names of their own.
        let what = node.children.first.map { "\(node.text) of \(plan.nodes[$0].text)" } ?? node.text
        let size = node.diskKilobytes > 0 ? ", \(count(node.diskKilobytes)) kB on disk" : ""
        if node.sortsOnDisk {
            return [Match(rule: sortOnDisk, node: index, evidence: "\(what): external\(size)")]
        }
        guard node.batches > 1 else { return [] }
        return [Match(rule: hashOnDisk, node: index, evidence: "\(what): \(count(node.batches)) batches\(size)")]
    }

    private static func count(_ value: Double) -> String { Significant.text(value.rounded()) }
}
