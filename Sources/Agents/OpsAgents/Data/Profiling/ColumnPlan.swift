import AnalysisKit

enum DecimalSign: String, CaseIterable, Sendable {
    case point, comma
}

enum DateOrder: String, CaseIterable, Sendable {
    case dayFirst = "day_first"
    case monthFirst = "month_first"
}

/// Counts which of two conventions the values of a column allow.
struct ConventionVotes {
    private(set) var onlyFirst: Int = 0
    private(set) var onlySecond: Int = 0
    private(set) var either: Int = 0
    /// The first value that both conventions allow with different results.
    private(set) var ambiguous: (text: String, readings: Readings)?
    private var hasAmbiguous: Bool = false

    @inline(__always)
    mutating func add(_ readings: Readings, _ text: Bytes) {
        if readings.second.isNaN {
            onlyFirst &+= 1
        } else if readings.first.isNaN {
            onlySecond &+= 1
        } else {
            either &+= 1
            if !hasAmbiguous, readings.first != readings.second {
                (ambiguous, hasAmbiguous) = ((text.text, readings), true)
            }
        }
    }

    /// Whether most values need the second convention; nil if the column does not decide it.
    var needsSecond: Bool? { onlyFirst == onlySecond ? nil : onlySecond > onlyFirst }

    func valid(usingSecond: Bool) -> Int { either + (usingSecond ? onlySecond : onlyFirst) }
}

/// What the values of a column could be.
struct ColumnVotes {
    var present: Int = 0
    var numbers = ConventionVotes()
    var dates = ConventionVotes()
    var booleans: Int = 0
    /// Marks such as `-`, `?` or `None`, which stand for a missing number or date.
    var placeholders: Int = 0
    var plainIntegers: Int = 0
    var leadingZeros: Int = 0
    /// Bit n is set if a plain integer has n digits.
    var integerLengths: UInt64 = 0

    /// Postcodes, account numbers and the like: leading zeros are common, or pad the values to one length.
    var areCodes: Bool {
        leadingZeros > 0 && plainIntegers >= numbers.either + numbers.onlyFirst + numbers.onlySecond
            && (integerLengths.nonzeroBitCount == 1 || 100 * leadingZeros >= plainIntegers)
    }
}

/// What is known about a file's notation before its values are read.
struct Conventions {
    /// The task's parameters, which override the values.
    var decimal: DecimalSign?
    var dateOrder: DateOrder?
    /// The usual meaning of `12,500` with this file's separator; nil where numbers normally have a decimal point.
    var usualDecimal: DecimalSign?
}

/// How the values of a column are read.
struct ColumnPlan: Equatable {
    var kind: DataColumn.Kind = .empty
    /// Decimal comma for numbers, month first for dates.
    var usesSecondReading: Bool = false

    /// A column has the kind of this share of its values.
    private static let share: Double = 0.9

    var isQuantity: Bool { kind == .number || kind == .date }

    /// A column is read as most of its values require. If they leave it open, the other columns decide, then the
    /// separator; the note then names the assumption.
    static func plans(for columns: [ColumnVotes], _ conventions: Conventions) -> [(plan: ColumnPlan, note: String?)] {
        func consensus(_ votes: KeyPath<ColumnVotes, ConventionVotes>) -> Bool? {
            let needs = Set(
                columns.compactMap { column in
                    column[keyPath: votes].needsSecond.flatMap { fits(column, votes, $0) ? $0 : nil }
                })
            return needs.count == 1 ? needs.first : nil
        }
        let (fileUsesComma, fileIsMonthFirst) = (consensus(\.numbers), consensus(\.dates))
        return columns.map { column in
            guard column.present > 0 else { return (ColumnPlan(), nil) }
            let isUsuallyComma =
                conventions.usualDecimal == .comma && column.numbers.ambiguous?.text.contains(",") == true
            let decided = conventions.decimal.map { $0 == .comma } ?? column.numbers.needsSecond
            let usesComma = decided ?? (column.numbers.ambiguous != nil && fileUsesComma ?? isUsuallyComma)
            if fits(column, \.numbers, usesComma), !column.areCodes {
                let isAssumed = decided == nil && (conventions.usualDecimal != nil || usesComma)
                let note = isAssumed ? column.numbers.ambiguous.map { decimalNote($0, usesComma) } : nil
                return (ColumnPlan(kind: .number, usesSecondReading: usesComma), note)
            }
            let order = conventions.dateOrder.map { $0 == .monthFirst } ?? column.dates.needsSecond
            let isEuropean = fileUsesComma ?? (conventions.usualDecimal == .comma)
            let isMonthFirst = order ?? (column.dates.ambiguous != nil && fileIsMonthFirst ?? !isEuropean)
            if fits(column, \.dates, isMonthFirst) {
                let note = order == nil ? column.dates.ambiguous.map { dateNote($0, isMonthFirst) } : nil
                return (ColumnPlan(kind: .date, usesSecondReading: isMonthFirst), note)
            }
            return (ColumnPlan(kind: column.booleans == column.present ? .boolean : .text), nil)
        }
    }

    private static func fits(
        _ column: ColumnVotes, _ votes: KeyPath<ColumnVotes, ConventionVotes>, _ usesSecond: Bool
    ) -> Bool {
        let valid = column[keyPath: votes].valid(usingSecond: usesSecond)
        return valid > 0 && Double(valid) >= share * Double(column.present - column.placeholders)
    }

    private static func decimalNote(_ example: (text: String, readings: Readings), _ usesComma: Bool) -> String {
        let (sign, other): (DecimalSign, DecimalSign) = usesComma ? (.comma, .point) : (.point, .comma)
        return "\(example.text) was read as \(usesComma ? example.readings.second : example.readings.first), with "
            + "decimal \(sign)s; nothing in the column rules out decimal \(other)s. Set parameters.decimal to decide."
    }

    private static func dateNote(_ example: (text: String, readings: Readings), _ isMonthFirst: Bool) -> String {
        let day = Day.text(Int64(isMonthFirst ? example.readings.second : example.readings.first))
        let other: DateOrder = isMonthFirst ? .dayFirst : .monthFirst
        return "the dates are ambiguous. \(example.text) was read as \(day), \(isMonthFirst ? "month" : "day") first; "
            + "if that is wrong, set parameters.date_order to \(other.rawValue)."
    }
}
