import AnalysisKit

/// The greatest values of a sequence, with their lines.
struct GreatestValues {
    private var values: [(value: Double, line: Int)] = []
    private var threshold: Double = -.infinity

    @inline(__always)
    mutating func add(_ value: Double, line: Int) {
        if value > threshold { append(value, line) }
    }

    /// Descending.
    var sorted: [(value: Double, line: Int)] {
        Array(values.sorted { $0.value > $1.value }.prefix(Examples<Int>.limit))
    }

    private mutating func append(_ value: Double, _ line: Int) {
        values.append((value, line))
        guard values.count >= 4 * Examples<Int>.limit else { return }
        values = sorted
        threshold = values[values.count - 1].value
    }
}

/// Accumulates the statistics of one column in bounded memory.
struct ColumnProfiler {
    let name: String
    /// Named like a key.
    let isKey: Bool
    private(set) var plan: ColumnPlan
    private(set) var votes = ColumnVotes()
    var counter = ValueCounter()
    /// One for each sampled row, NaN if the row has none. Empty unless the column holds numbers or dates.
    var values: [Double] = []
    private(set) var present: Int = 0
    private(set) var sum: Double = 0
    var firstMissingLine: Int = 0
    private var greatest = GreatestValues()
    private var least = GreatestValues()
    private var units = ColumnUnits()
    private var strays = Examples<(line: Int, text: String)>()
    /// The values of a text column that are neither numbers nor dates.
    private var words = Examples<(line: Int, text: String)>()

    init(name: String, plan: ColumnPlan) {
        self.name = name
        isKey = DataColumn.isKeyName(name)
        self.plan = plan
    }

    /// - Parameter sampleIndex: the row's position in the sample; negative if it is not sampled.
    /// - Returns: a hash of the value that does not depend on its spelling; 0 if it is missing.
    @inline(__always)
    mutating func add(_ field: Bytes, line: Int, sampleIndex: Int, budget: inout Int) -> UInt64 {
        let text = field.withoutSpaces
        guard !Self.isMissing(text) else { return addMissing(line) }
        votes.present &+= 1
        var (kind, readings) = (DataColumn.Kind.text, Readings(first: .nan, second: .nan))
        var isLongInteger = false
        var unit: NumberText.Unit?
        if plan.kind == .date, let date = DateText.parse(text) {
            (kind, readings) = (.date, date)
            votes.dates.add(date, text)
        } else if let number = NumberText.parse(text) {
            (kind, readings) = (.number, number.readings)
            votes.numbers.add(readings, text)
            unit = number.unit
            if number.plainDigits > 0 {
                votes.plainIntegers &+= 1
                votes.integerLengths |= 1 &<< UInt64(truncatingIfNeeded: number.plainDigits)
                if number.plainDigits > 1, text[0] == "0" { votes.leadingZeros &+= 1 }
                isLongInteger = number.plainDigits > 15
            }
        } else if text[text.count &- 1] < 91 || text[text.count &- 1] == "m", let date = DateText.parse(text) {
            (kind, readings) = (.date, date)
            votes.dates.add(date, text)
        } else if text.count <= 5 {
            if Self.isBoolean(text) {
                votes.booleans &+= 1
            } else if Self.isPlaceholder(text) {
                votes.placeholders &+= 1
                if plan.isQuantity { return addMissing(line) }
            }
        }
        // A column that was empty so far follows its first value. The plan is checked after the last row.
        if plan.kind == .empty {
            plan = ColumnPlan(kind: kind, usesSecondReading: readings.first.isNaN && kind != .text)
        }
        present &+= 1
        let value = plan.usesSecondReading ? readings.second : readings.first
        guard kind == plan.kind, !value.isNaN else {
            let hash = text.fingerprint
            if plan.isQuantity { strays.add((line, text.excerpt(120))) }
            if plan.kind == .text, kind == .text { words.add((line, text.excerpt(120))) }
            counter.add(hash, text: text, budget: &budget)
            return hash
        }
        sum += value
        greatest.add(value, line: line)
        least.add(-value, line: line)
        if sampleIndex >= 0 {
            if values.count < sampleIndex { padValues(to: sampleIndex) }
            values.append(value)
        }
        // Long identifiers differ in digits that a Double does not hold. Adding 0 turns -0 into 0.
        var hash = isLongInteger ? text.fingerprint : (value + 0).bitPattern.mixed
        // Equal amounts in different currencies are different values.
        if let unit { hash &+= UInt64(units.add(value, unit: unit, line: line)) << 32 }
        counter.add(hash, text: isKey ? text : .none, budget: &budget)
        return hash
    }

    mutating func padValues(to count: Int) { values += repeatElement(.nan, count: count - values.count) }

    /// Releases `values`.
    /// - Parameter sample: positions in `values` of the rows that are kept for comparisons between columns.
    mutating func finish(plan: ColumnPlan, rows: Int, weight: Int, sample: [Int]) -> DataColumn {
        var all: [Double] = []
        swap(&all, &values)
        let kept = plan.isQuantity && !units.isMixed ? sample.map { $0 < all.count ? all[$0] : .nan } : []
        all.removeAll { $0.isNaN }
        let summary = NumberSummary(
            &all, count: present - strays.count, weight: weight, greatest: greatest.sorted,
            least: least.sorted.map { (-$0.value, $0.line) }, findsOutliers: plan.kind == .number)
        let frequent = plan.isQuantity ? [] : counter.mostFrequent(DataColumn.frequentValues)
        if plan.kind == .text { units.addTexts(words.items.map(\.text) + frequent.map(\.text)) }
        return DataColumn(
            name: name, kind: plan.kind, missing: rows - present, firstMissingLine: firstMissingLine,
            distinct: min(present, counter.distinct), isDistinctExact: counter.isExact,
            frequent: frequent,
            strays: plan.kind == .text && holdsNumbers ? words : strays,
            summary: units.isMixed ? nil : summary, sample: kept, units: units)
    }

    /// Whether a text column is mostly numbers, with a few words such as `unknown` that are too frequent for its kind to
    /// be numeric. Codes and scales such as `2`, `4`, `more` are not.
    private var holdsNumbers: Bool {
        let numbers: Int = max(votes.numbers.valid(usingSecond: false), votes.numbers.valid(usingSecond: true))
        guard 10 * numbers >= 7 * present, !votes.areCodes else { return false }
        let texts: Set<String> = Set(words.items.map(\.text))
        return texts.count <= 3 && counter.distinct >= texts.count + 4
            && texts.allSatisfy { $0.count(where: \.isLetter) >= 2 && !$0.contains(where: \.isNumber) }
    }

    @inline(__always)
    private mutating func addMissing(_ line: Int) -> UInt64 {
        if firstMissingLine == 0 { firstMissingLine = line }
        return 0
    }

    @inline(__always)
    static func isMissing(_ text: Bytes) -> Bool {
        guard text.count > 0 else { return true }
        let first = text[0]
        guard first | 32 == 110 || first == 35 || first == 60 || first == 92, text.count <= 4 else { return false }
        return text.equals("NA") || text.equalsIgnoringCase("n/a") || text.equals("NaN") || text.equals("nan")
            || text.equals("NULL") || text.equals("null") || text.equals("nil")
            || text.equals("#N/A") || text.equals("<NA>") || text.equals("\\N")
    }

    @_optimize(speed)
    private static func isBoolean(_ text: Bytes) -> Bool {
        text.equalsIgnoringCase("true") || text.equalsIgnoringCase("false") || text.equalsIgnoringCase("yes")
            || text.equalsIgnoringCase("no")
    }

    private static func isPlaceholder(_ text: Bytes) -> Bool {
        guard !Ascii.isLetter(text[0]) else { return text.equals("None") || text.equalsIgnoringCase("n.a.") }
        return text.allSatisfy { $0 == "-" || $0 == "." || $0 == "?" } || text.equals("–") || text.equals("—")
    }
}
