import AgentRuntime
import AnalysisKit

extension PromQLParser {
    private static let aggregates: Set<String> = [
        "sum", "avg", "count", "min", "max", "group", "stddev", "stdvar", "topk", "bottomk", "quantile", "count_values",
        "limitk", "limit_ratio",
    ]
    private static let withParameter: Set<String> = [
        "topk", "bottomk", "quantile", "count_values", "limitk", "limit_ratio",
    ]

    /// One value with what may stand behind it: a range, `offset`, `@`.
    mutating func operand() throws(PromQLFault) -> PromQL {
        var operand = try value()
        while true {
            if take("[") {
                operand = try ranged(operand)
            } else if take(word: "offset") {
                _ = take("-")
                _ = try duration()
            } else if take("@") {
                try moment()
            } else {
                return operand
            }
        }
    }

    private mutating func ranged(_ operand: PromQL) throws(PromQLFault) -> PromQL {
        let range = try duration()
        if take(":") {
            if token != .sign("]") { _ = try duration() }
            try expect("]")
            guard operand.kind == .vector else {
                throw PromQLFault(reason: "a subquery is made of an instant vector, not of a \(operand.kind.rawValue)")
            }
            return .subquery(operand)
        }
        try expect("]")
        guard case .selector(var selector) = operand, selector.range == nil else {
            throw PromQLFault(
                reason: "a range belongs to the name of a metric; elsewhere it needs a step, as in [5m:1m]")
        }
        selector.range = range
        return .selector(selector)
    }

    /// Behind `@`: seconds since 1970, `start()` or `end()`.
    private mutating func moment() throws(PromQLFault) {
        _ = take("-")
        if case .number = token { return advance() }
        guard take(word: "start") || take(word: "end") else { throw unexpected("a time") }
        try expect("(")
        try expect(")")
    }

    private mutating func value() throws(PromQLFault) -> PromQL {
        switch token {
        case .number(let number):
            advance()
            return .number(number)
        case .duration(let duration):
            // Prometheus 3 reads it as seconds.
            advance()
            return .number(duration.seconds)
        case .string(let text):
            advance()
            return .string(text)
        case .sign("("):
            advance()
            let inner = try expression()
            try expect(")")
            return inner
        case .sign("{"): return .selector(try selector(named: ""))
        case .word(let name):
            let lowercased = name.lowercased()
            guard PromQLOperator(rawValue: lowercased) == nil else { throw unexpected("a value") }
            advance()
            if lowercased == "inf" || lowercased == "nan" { return .number(lowercased == "inf" ? .infinity : .nan) }
            if Self.aggregates.contains(lowercased), let aggregate = try aggregate(lowercased) { return aggregate }
            return token == .sign("(") ? try call(name) : .selector(try selector(named: name))
        case .sign, .end: throw unexpected("a value")
        }
    }

    private mutating func arguments() throws(PromQLFault) -> [PromQL] {
        try expect("(")
        var arguments: [PromQL] = []
        while !take(")") {
            arguments.append(try expression())
            guard take(",") || token == .sign(")") else { throw unexpected("a comma or ')'") }
        }
        return arguments
    }

    private mutating func call(_ name: String) throws(PromQLFault) -> PromQL {
        guard let function = PromQLFunction(name) else { throw PromQLFault(reason: "there is no function '\(name)'") }
        let arguments = try self.arguments()
        if let reason = function.fault(in: arguments) { throw PromQLFault(reason: reason) }
        return .call(function, arguments)
    }

    private mutating func grouping() throws(PromQLFault) -> PromQLAggregate.Grouping {
        if take(word: "by") { return .by(try labelNames()) }
        if take(word: "without") { return .without(try labelNames()) }
        return .none
    }

    /// Nil where the word is the name of a metric after all.
    private mutating func aggregate(_ name: String) throws(PromQLFault) -> PromQL? {
        var grouping = try self.grouping()
        guard token == .sign("(") else {
            guard grouping == .none else { throw unexpected("'('") }
            return nil
        }
        var arguments = try self.arguments()
        if grouping == .none { grouping = try self.grouping() }
        let count = Self.withParameter.contains(name) ? 2 : 1
        guard arguments.count == count, let operand = arguments.popLast() else {
            throw PromQLFault(reason: "\(name) takes \(Grouped.many(count, "argument")), not \(arguments.count)")
        }
        guard operand.kind == .vector else {
            throw PromQLFault(reason: "\(name) takes an instant vector, not a \(operand.kind.rawValue)")
        }
        let wanted: PromQL.Kind = name == "count_values" ? .string : .scalar
        if let parameter = arguments.first, parameter.kind != wanted {
            throw PromQLFault(reason: "the first argument of \(name) is a \(wanted.rawValue)")
        }
        return .aggregate(
            PromQLAggregate(name: name, parameter: arguments.first, operand: operand, grouping: grouping))
    }

    private mutating func selector(named name: String) throws(PromQLFault) -> PromQLSelector {
        var selector = PromQLSelector(name: name, matchers: [])
        guard take("{") else { return selector }
        while !take("}") {
            try matcher(of: &selector)
            guard take(",") || token == .sign("}") else { throw unexpected("a comma or '}'") }
        }
        let selects = selector.matchers.contains { matcher in
            switch matcher.comparison {
            case .equal: !matcher.value.isEmpty
            case .matches: ![".*", ""].contains(matcher.value)
            case .notEqual: matcher.value.isEmpty
            case .matchesNot: false
            }
        }
        guard selects || !selector.name.isEmpty else {
            throw PromQLFault(reason: "the braces select every series there is")
        }
        return selector
    }

    private mutating func matcher(of selector: inout PromQLSelector) throws(PromQLFault) {
        let label: String
        switch token {
        case .word(let name), .string(let name): label = name
        default: throw unexpected("a label")
        }
        let isQuoted = if case .string = token { true } else { false }
        advance()
        // A name in quotes alone is that of the metric: {"http.requests"}.
        if isQuoted, selector.name.isEmpty, token == .sign(",") || token == .sign("}") {
            selector.name = label
            return
        }
        guard case .sign(let sign) = token, let comparison = PromQLSelector.Matcher.Comparison(rawValue: sign) else {
            throw unexpected("one of = != =~ !~")
        }
        advance()
        guard case .string(let value) = token else { throw unexpected("a value in quotes") }
        advance()
        let isPattern = comparison == .matches || comparison == .matchesNot
        if isPattern, ["(?!", "(?=", "(?<!", "(?<="].contains(where: { value.contains($0) }) {
            throw PromQLFault(reason: "a regular expression of Prometheus cannot look ahead or behind")
        }
        selector.matchers.append(PromQLSelector.Matcher(label: label, comparison: comparison, value: value))
    }
}
