/// Which labels the series of a result have.
enum PromQLLabels: Sendable, Equatable {
    /// Those that the metrics bring along, without these.
    case all(except: Set<String>)
    case only(Set<String>)

    func contains(_ label: String) -> Bool {
        switch self {
        case .all(let lost): !lost.contains(label)
        case .only(let kept): kept.contains(label)
        }
    }

    func removing(_ labels: some Sequence<String>) -> PromQLLabels {
        switch self {
        case .all(let lost): .all(except: lost.union(labels))
        case .only(let kept): .only(kept.subtracting(labels))
        }
    }

    func adding(_ labels: some Sequence<String>) -> PromQLLabels {
        switch self {
        case .all(let lost): .all(except: lost.subtracting(labels))
        case .only(let kept): .only(kept.union(labels))
        }
    }
}

extension PromQL {
    /// What it is directly made of.
    var operands: [PromQL] {
        switch self {
        case .number, .string, .selector: []
        case .subquery(let inner), .negated(let inner): [inner]
        case .call(_, let arguments): arguments
        case .aggregate(let aggregate): [aggregate.operand] + (aggregate.parameter.map { [$0] } ?? [])
        case .binary(let binary): [binary.left, binary.right]
        }
    }

    /// Itself and everything in it, from the outside in.
    var parts: [PromQL] {
        var (parts, next) = ([self], 0)
        while next < parts.count {
            parts += parts[next].operands
            next += 1
        }
        return parts
    }

    var selectors: [PromQLSelector] {
        parts.compactMap { part -> PromQLSelector? in
            guard case .selector(let selector) = part else { return nil }
            return selector
        }
    }

    /// The value where no series takes part: `14.4 * 0.001`.
    var constant: Double? {
        switch self {
        case .number(let number): return number
        case .negated(let operand): return operand.constant.map { -$0 }
        case .binary(let binary):
            guard let left = binary.left.constant, let right = binary.right.constant else { return nil }
            switch binary.sign {
            case .plus: return left + right
            case .minus: return left - right
            case .times: return left * right
            case .divided: return left / right
            case .or, .and, .unless, .equal, .notEqual, .greater, .less, .greaterOrEqual, .lessOrEqual, .modulo, .atan2,
                .power:
                return nil
            }
        case .string, .selector, .subquery, .call, .aggregate: return nil
        }
    }

    /// True where the result can be empty although the metrics are there: what an alert needs to be silent.
    var hasCondition: Bool {
        switch self {
        case .number, .string: return false
        // Recorded series may hold the condition in themselves.
        case .selector(let selector): return selector.name.contains(":") || selector.name.hasPrefix("ALERTS")
        case .call(let function, _) where function.name.hasPrefix("absent"): return true
        case .binary(let binary) where binary.sign == .unless: return true
        case .binary(let binary) where binary.sign == .or: return binary.left.hasCondition && binary.right.hasCondition
        case .binary(let binary) where binary.sign.isComparison && !binary.returnsBool: return true
        case .subquery, .negated, .call, .aggregate, .binary: return operands.contains(where: \.hasCondition)
        }
    }

    var labels: PromQLLabels {
        switch self {
        case .number, .string: return .only([])
        case .selector: return .all(except: [])
        case .subquery(let inner), .negated(let inner): return inner.labels
        case .call(let function, let arguments): return Self.labels(of: function, arguments)
        case .aggregate(let aggregate): return aggregate.labels
        case .binary(let binary): return binary.labels
        }
    }

    private static func labels(of function: PromQLFunction, _ arguments: [PromQL]) -> PromQLLabels {
        let series = arguments.first { $0.kind == .vector || $0.kind == .matrix }
        switch function.name {
        case "absent", "absent_over_time":
            guard case .selector(let selector) = series else { return .only([]) }
            return .only(Set(selector.matchers.filter { $0.comparison == .equal }.map(\.label)))
        case "label_replace", "label_join":
            guard case .string(let label) = arguments.dropFirst().first else { return .all(except: []) }
            return (series?.labels ?? .only([])).adding([label])
        case "histogram_quantile": return (series?.labels ?? .only([])).removing(["le"])
        default: return series?.labels ?? .only([])
        }
    }
}

extension PromQLAggregate {
    var labels: PromQLLabels {
        // Asked once: sums within sums would ask for each label of each sum.
        let given = operand.labels
        if ["topk", "bottomk", "limitk", "limit_ratio"].contains(name) { return given }
        let kept: PromQLLabels =
            switch grouping {
            case .none: .only([])
            case .by(let labels): .only(Set(labels.filter { given.contains($0) }))
            case .without(let labels): given.removing(labels)
            }
        guard name == "count_values", case .string(let label) = parameter else { return kept }
        return kept.adding([label])
    }
}

extension PromQLBinary {
    fileprivate var labels: PromQLLabels {
        if left.kind == .scalar { return right.labels }
        if right.kind == .scalar || sign == .and || sign == .unless { return left.labels }
        guard sign != .or else {
            // Either side may come out: what one of them has may be there.
            switch (left.labels, right.labels) {
            case (.only(let labels), let other), (let other, .only(let labels)): return other.adding(labels)
            case (.all(let lost), .all(let others)): return .all(except: lost.intersection(others))
            }
        }
        guard let matching else { return left.labels }
        switch matching.many {
        case .left: return left.labels.adding(matching.included)
        case .right: return right.labels.adding(matching.included)
        case .none: return matching.isOn ? .only(Set(matching.labels)) : left.labels.removing(matching.labels)
        }
    }
}
