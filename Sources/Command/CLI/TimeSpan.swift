import ArgumentParser

/// A duration on the command line, such as `90`, `5m`, `1.5h` or `1h30m`.
struct TimeSpan: ExpressibleByArgument, Sendable {
    static let minute = 60.0
    static let day = 86_400.0
    static let valueName = "duration"
    private static let units = ["ms": 0.001, "s": 1, "m": minute, "min": minute, "h": 3_600, "d": day, "w": 7 * day]
    private static let largest = 1e10

    let defaultValueDescription: String
    /// Seconds if the text has a unit, or else its number.
    private let amount: Double
    let hasUnit: Bool

    init(seconds: Int) {
        defaultValueDescription = seconds >= 60 && seconds.isMultiple(of: 60) ? "\(seconds / 60)m" : "\(seconds)s"
        amount = Double(seconds)
        hasUnit = true
    }

    init?(argument: String) {
        let number = Double(argument)
        guard let amount = number ?? Self.sum(argument[...]), abs(amount) <= Self.largest else { return nil }
        defaultValueDescription = argument
        self.amount = amount
        hasUnit = number == nil
    }

    var seconds: Double { amount }
    var wholeSeconds: Int { Int(amount.rounded(.up)) }

    /// For an option whose plain numbers count another unit than seconds.
    func seconds(withDefaultUnit unit: Double) -> Double { hasUnit ? amount : amount * unit }

    private static func sum(_ text: Substring) -> Double? {
        let number = text.prefix { $0.isNumber || $0 == "." }
        let unit = text.dropFirst(number.count).prefix(while: \.isLetter)
        guard let count = Double(number), let seconds = units[String(unit)] else { return nil }
        let rest = text.dropFirst(number.count + unit.count)
        return rest.isEmpty ? count * seconds : sum(rest).map { $0 + count * seconds }
    }
}

extension ArgumentHelp {
    static func duration(_ abstract: String) -> ArgumentHelp { ArgumentHelp(abstract, valueName: TimeSpan.valueName) }
}
