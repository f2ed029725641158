import TextEncoding

/// The currencies and units that the values of one column are written with.
struct ColumnUnits: Sendable {
    /// The numbers with one symbol.
    struct Group: Sendable {
        let unit: NumberText.Unit
        let firstLine: Int
        var count = 0
        var sum = 0.0
        var least = Double.infinity
        var greatest = -Double.infinity
    }

    private static let knownNames: Set<Substring> = Set(
        """
        USD EUR GBP JPY CHF CAD AUD NZD CNY INR SEK NOK DKK PLN CZK BRL MXN KRW SGD HKD ZAR kr zł mg g kg lb lbs oz \
        mm cm m km in ft mi ml l L gal ns µs ms s sec min h kB KB MB GB TB KiB MiB GiB °C °F W kW Wh kWh MWh mph km/h
        """.split(separator: " "))

    /// In the order of their first occurrence.
    private(set) var groups: [Group] = []
    /// The units of values such as `12 kg` and `USD 5`, which are read as text.
    private(set) var textUnits: [String] = []

    var isMixed: Bool { groups.count > 1 }
    var symbols: String { groups.map(\.unit.symbol).sorted().joined(separator: ", ") }

    static func isUnit(_ name: String) -> Bool {
        knownNames.contains(name[...]) || (name.count <= 3 && name.count(where: \.isCurrencySymbol) == 1)
    }

    /// Returns the position of the unit's group.
    mutating func add(_ value: Double, unit: NumberText.Unit, line: Int) -> Int {
        let index = groups.firstIndex { $0.unit == unit } ?? groups.count
        if index == groups.count { groups.append(Group(unit: unit, firstLine: line)) }
        groups[index].count += 1
        groups[index].sum += value
        groups[index].least = min(groups[index].least, value)
        groups[index].greatest = max(groups[index].greatest, value)
        return index
    }

    /// Records the units of a text column if most of these examples are a number with a unit.
    mutating func addTexts(_ examples: [String]) {
        let found = examples.compactMap { text -> String? in
            guard let first = text.firstIndex(where: \.isNumber), let last = text.lastIndex(where: \.isNumber),
                !text[first...last].contains(where: \.isLetter)
            else { return nil }
            let name = "\(text[..<first])\(text[last...].dropFirst())".filter { $0 != "-" }.trimmed
            return Self.isUnit(name) ? name : nil
        }
        if 2 * found.count > examples.count { textUnits = Set(found).sorted() }
    }
}
