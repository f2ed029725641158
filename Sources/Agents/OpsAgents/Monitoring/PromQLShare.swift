/// A part of a metric divided by the whole, with any constant factors: `100 * sum(x{code="500"}) / sum(x)`.
struct PromQLShare {
    let metric: String
    /// The value when the part is the whole.
    let maximum: Double

    init?(_ query: PromQL) {
        let outer: Scaled = Scaled(query)
        guard case .binary(let division) = outer.core, division.sign == .divided else { return nil }
        let (part, whole): (Scaled, Scaled) = (Scaled(division.left), Scaled(division.right))
        maximum = outer.factor * part.factor / whole.factor
        guard maximum > 0, maximum.isFinite, let metric = Self.metric(part: part.core, whole: whole.core) else {
            return nil
        }
        self.metric = metric
    }

    /// An expression without the constants that multiply or divide it.
    private struct Scaled {
        var factor: Double = 1
        var core: PromQL

        init(_ query: PromQL) {
            core = query
            while case .binary(let binary) = core, [.times, .divided].contains(binary.sign) {
                if let constant = binary.right.constant {
                    factor = binary.sign == .times ? factor * constant : factor / constant
                    core = binary.left
                } else if binary.sign == .times, let constant = binary.left.constant {
                    factor *= constant
                    core = binary.right
                } else {
                    return
                }
            }
        }
    }

    /// Both sides must be computed alike: another window, function or grouping scales one of them.
    private static func metric(part: PromQL, whole: PromQL) -> String? {
        if case .selector(let part) = part, case .selector(let whole) = whole {
            let isPart: Bool =
                whole.matchers.allSatisfy(part.matchers.contains) && part.matchers.count > whole.matchers.count
            return isPart && !part.name.isEmpty && part.name == whole.name && part.range == whole.range
                ? part.name : nil
        }
        if case .aggregate(let part) = part, case .aggregate(let whole) = whole {
            guard ["sum", "count"].contains(part.name), part.name == whole.name, part.grouping == whole.grouping else {
                return nil
            }
            return metric(part: part.operand, whole: whole.operand)
        }
        guard case .call(let function, let parts) = part, case .call(function, let wholes) = whole,
            ["rate", "irate", "increase", "sum_over_time", "count_over_time"].contains(function.name),
            let part = parts.first, let whole = wholes.first
        else { return nil }
        return metric(part: part, whole: whole)
    }
}
