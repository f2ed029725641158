import AnalysisKit

extension DecimalSign {
    /// The only one by which a text is a number; nil where both will do, or neither.
    fileprivate static func needed(by text: String) -> DecimalSign? {
        guard text.utf8.contains(where: { $0 == 44 || $0 == 46 }) else { return nil }
        switch (DataText.number(text) != nil, DataText.number(text, decimal: .comma) != nil) {
        case (true, false): return .point
        case (false, true): return .comma
        case (true, true), (false, false): return nil
        }
    }
}

/// How one column writes its numbers: all of them in the same way.
struct NumberNotation: Sendable {
    var decimal = DecimalSign.point
    /// A value that would be another number with the other sign, where no value of the column rules that out.
    var doubtful: String?

    /// Of the columns of one file. A column is read as most of its values can only be read. Where they leave it open the other
    /// columns decide, if those agree.
    /// - Parameter usual: the meaning of `12,500` where nothing else in the file tells.
    static func ofColumns(_ columns: [[String?]], usual: DecimalSign) -> [NumberNotation] {
        let needed = columns.map(neededSign)
        let known = Set(needed.compactMap(\.self))
        return zip(columns, needed).map { texts, sign in
            if let sign { return NumberNotation(decimal: sign) }
            guard let doubtful = texts.lazy.compactMap(\.self).first(where: isDoubtful) else { return NumberNotation() }
            let guess = doubtful.contains(",") ? usual : .point
            return NumberNotation(decimal: known.count == 1 ? known.first ?? guess : guess, doubtful: doubtful)
        }
    }

    private static func neededSign(_ texts: [String?]) -> DecimalSign? {
        var (points, commas) = (0, 0)
        for text in texts {
            switch text.flatMap(DecimalSign.needed) {
            case .point?: points += 1
            case .comma?: commas += 1
            case nil: continue
            }
        }
        return points == commas ? nil : points > commas ? .point : .comma
    }

    private static func isDoubtful(_ text: String) -> Bool {
        guard let number = DataText.number(text), let other = DataText.number(text, decimal: .comma) else {
            return false
        }
        return number != other
    }

    /// For the reader of a report, where the column can be read in two ways.
    func note(on column: String) -> String? {
        guard let doubtful, let number = DataText.number(doubtful, decimal: decimal) else { return nil }
        let (sign, other) = decimal == .comma ? ("commas", "points") : ("points", "commas")
        return
            "\(column): \(doubtful) was read as \(number), with decimal \(sign); nothing in the column rules out decimal \(other)."
    }
}
