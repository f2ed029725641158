/// An expression of PromQL, as far as its meaning matters to a rule: `offset` and `@` are checked and dropped.
///
/// The language: https://prometheus.io/docs/prometheus/latest/querying/basics/
indirect enum PromQL: Sendable, Equatable {
    case number(Double)
    case string(String)
    case selector(PromQLSelector)
    case subquery(PromQL)
    case call(PromQLFunction, [PromQL])
    case aggregate(PromQLAggregate)
    case binary(PromQLBinary)
    case negated(PromQL)

    enum Kind: String, Sendable {
        case scalar, string
        case vector = "instant vector"
        case matrix = "range vector"
    }

    var kind: Kind {
        switch self {
        case .number: .scalar
        case .string: .string
        case .selector(let selector): selector.range == nil ? .vector : .matrix
        case .subquery: .matrix
        case .call(let function, _): function.result
        case .aggregate: .vector
        case .binary(let binary): binary.left.kind == .scalar && binary.right.kind == .scalar ? .scalar : .vector
        case .negated(let operand): operand.kind
        }
    }
}

/// Series by name and labels: `http_requests_total{code=~"5.."}[5m]`.
struct PromQLSelector: Sendable, Equatable {
    struct Matcher: Sendable, Equatable {
        enum Comparison: String, Sendable {
            case equal = "=", notEqual = "!=", matches = "=~", matchesNot = "!~"
        }

        var label: String
        var comparison: Comparison
        var value: String
    }

    /// Empty where the labels alone select.
    var name: String
    var matchers: [Matcher]
    /// Nil for an instant.
    var range: Duration?
}

struct PromQLAggregate: Sendable, Equatable {
    enum Grouping: Sendable, Equatable {
        case none
        case by([String])
        case without([String])
    }

    /// `sum`, `topk`, …
    var name: String
    /// Of `topk`, `quantile`, `count_values` and their like.
    var parameter: PromQL?
    var operand: PromQL
    var grouping: Grouping
}

struct PromQLBinary: Sendable, Equatable {
    /// How series of both sides find each other.
    struct Matching: Sendable, Equatable {
        enum Many: Sendable, Equatable { case none, left, right }

        /// `on` if true, else `ignoring`.
        var isOn: Bool
        var labels: [String]
        var many = Many.none
        /// Labels that the many take over from the one.
        var included: [String] = []
    }

    var sign: PromQLOperator
    var left: PromQL
    var right: PromQL
    /// 0 or 1 for every series, where a comparison would drop those that do not fit.
    var returnsBool: Bool
    var matching: Matching?
}

enum PromQLOperator: String, Sendable {
    case or, and, unless
    case equal = "==", notEqual = "!=", greater = ">", less = "<", greaterOrEqual = ">=", lessOrEqual = "<="
    case plus = "+", minus = "-", times = "*", divided = "/", modulo = "%", atan2, power = "^"

    /// A higher one binds more closely.
    var precedence: Int {
        switch self {
        case .or: 1
        case .and, .unless: 2
        case .equal, .notEqual, .greater, .less, .greaterOrEqual, .lessOrEqual: 3
        case .plus, .minus: 4
        case .times, .divided, .modulo, .atan2: 5
        case .power: 6
        }
    }

    var isSet: Bool { precedence < 3 }
    var isComparison: Bool { precedence == 3 }
}

/// Why Prometheus refuses an expression.
struct PromQLFault: Error, Sendable, Equatable {
    var reason: String
    /// The expression is too long to be judged here, or in another language: that is no fault of its.
    var isUnjudged = false
}
