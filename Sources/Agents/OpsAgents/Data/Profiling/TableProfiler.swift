import AnalysisKit

/// Builds a `DataTable` from rows in one pass and in bounded memory.
struct TableProfiler {
    /// Rows between two checks of the memory limits.
    private static let checkInterval: Int = 1_024
    /// Candidates for the key, which each need a hash for every row.
    private static let keyColumns: Int = 8

    private(set) var columns: [ColumnProfiler] = []
    private(set) var rows: Int = 0
    /// What the reader has found besides the rows.
    var table: DataTable

    private let plans: [ColumnPlan]
    private let limits: OpsLimits
    private var cells: [UInt64] = []
    private var sampler = RowSampler()
    private var sampledRows: Int = 0
    private var repeats: RepeatFinder
    private var counterBudget: Int

    /// - Parameter plans: by column; further columns follow their first value.
    init(name: String, plans: [ColumnPlan], limits: OpsLimits) {
        table = DataTable(name: name)
        self.plans = plans
        self.limits = limits
        repeats = RepeatFinder(limit: limits.dataHashes)
        counterBudget = limits.distinctValueBytes
    }

    mutating func addColumn(_ name: String) throws(AgentError) {
        guard columns.count < limits.dataColumns else {
            throw .unreadable(path: table.name, reason: "has more than \(Grouped.count(limits.dataColumns)) columns")
        }
        var column = ColumnProfiler(name: name, plan: columns.count < plans.count ? plans[columns.count] : ColumnPlan())
        if rows > 0 {
            column.firstMissingLine = table.firstLine
        } else if column.isKey, columns.count(where: \.isKey) < Self.keyColumns {
            repeats.watch(column: columns.count)
        }
        columns.append(column)
        cells.append(0)
    }

    /// - Parameter fields: by column. Missing ones have no value, and further ones are ignored.
    @_optimize(speed)
    mutating func add(_ fields: [Bytes], line: Int) {
        if rows == 0 { table.firstLine = line }
        let sampleIndex = sampler.selects(rows) ? sampledRows : -1
        var (row, index): (UInt64, Int) = (1, 0)
        while index < columns.count {
            let hash = columns[index].add(
                index < fields.count ? fields[index] : .none, line: line, sampleIndex: sampleIndex,
                budget: &counterBudget)
            cells[index] = hash
            if hash != 0 { row &+= (hash &+ UInt64(truncatingIfNeeded: index)).mixed }
            index &+= 1
        }
        repeats.add(row, cells: cells, line: line)
        rows &+= 1
        if sampleIndex >= 0 { sampledRows &+= 1 }
        if rows % Self.checkInterval == 0 { enforceLimits() }
    }

    /// Whether the values were read in a way that these plans would not change.
    func agrees(with plans: [ColumnPlan]) -> Bool {
        zip(columns, plans).allSatisfy { $0.plan == $1 || (!$0.plan.isQuantity && !$1.isQuantity) }
    }

    /// - Parameter sampleValues: the numbers that the table may keep for comparisons between columns.
    mutating func finish(
        _ plans: [(plan: ColumnPlan, note: String?)], sampleValues: Int, interrupt: Interrupt
    ) throws(AgentError) -> DataTable {
        for index in columns.indices { columns[index].counter.flush(budget: &counterBudget) }
        table.rows = rows
        table.comparedRows = repeats.comparedRows
        let repeated = repeats.finish()
        table.repeatedRows = repeated.rows
        table.quantileRows = sampledRows
        let wanted = min(limits.relatedRows, sampleValues / max(1, plans.count { $0.plan.isQuantity }))
        let sample = (0..<sampledRows).filter {
            sampledRows <= wanted || UInt64(~$0 & .max).mixed % UInt64(sampledRows) < wanted
        }
        table.sampleRows = sample.count
        for (index, (plan, note)) in plans.enumerated() {
            try interrupt.check()
            // Spreadsheets export the empty columns around a table.
            if columns[index].name.isEmpty, plan.kind == .empty { continue }
            var column = columns[index].finish(plan: plan, rows: rows, weight: sampler.weight, sample: sample)
            if var keys = repeated.keys[index] {
                for item in keys.items.indices {
                    keys.items[item].text = columns[index].counter.text(of: keys.items[item].hash)
                }
                column.repeatedKeys = keys
            }
            table.columns.append(column)
            if let note { table.notes.append("\(column.name): \(note)") }
        }
        return table
    }

    private mutating func enforceLimits() {
        while sampledRows * columns.count(where: \.plan.isQuantity) > limits.dataValues {
            let kept = sampler.halve(rows: rows)
            for index in columns.indices { columns[index].values.keep(kept) }
            sampledRows = kept.count { $0 }
        }
        guard rows % (256 * Self.checkInterval) == 0 else { return }
        let isForeignKey = columns.map { $0.isKey && 2 * $0.counter.distinct < $0.present }
        repeats.stopWatching { isForeignKey[$0] }
    }
}
