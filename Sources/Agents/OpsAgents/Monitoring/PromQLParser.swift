import AnalysisKit

/// Reads an expression as Prometheus does, and refuses what it refuses.
struct PromQLParser {
    private let tokens: [PromQLToken]
    private let limits: Limits
    private var position = 0
    private var depth = 0
    private var parts = 0

    static func parse(_ text: String, limits: Limits) throws(PromQLFault) -> PromQL {
        guard text.utf8.count <= limits.ops.promQLBytes else { throw tooLarge }
        var parser = PromQLParser(tokens: try PromQLLexer.tokens(of: text), limits: limits)
        let expression = try parser.expression()
        guard parser.token == .end else { throw parser.unexpected("an operator") }
        return expression
    }

    private init(tokens: [PromQLToken], limits: Limits) {
        self.tokens = tokens
        self.limits = limits
    }

    private static let tooLarge = PromQLFault(reason: "is too long to be judged", isUnjudged: true)

    // MARK: Tokens

    /// The next one. The last token is `end`, which nothing takes.
    var token: PromQLToken { tokens[min(position, tokens.count - 1)] }

    mutating func advance() { position += 1 }

    mutating func take(_ sign: String) -> Bool {
        guard token == .sign(sign) else { return false }
        position += 1
        return true
    }

    mutating func take(word: String) -> Bool {
        guard case .word(let text) = token, text.lowercased() == word else { return false }
        position += 1
        return true
    }

    mutating func expect(_ sign: String) throws(PromQLFault) {
        guard take(sign) else { throw unexpected("'\(sign)'") }
    }

    func unexpected(_ wanted: String) -> PromQLFault {
        PromQLFault(reason: "\(token.shown) stands where \(wanted) is expected")
    }

    mutating func duration() throws(PromQLFault) -> Duration {
        switch token {
        case .duration(let duration):
            position += 1
            return duration
        // Prometheus 3 takes plain seconds as well.
        case .number(let seconds) where seconds >= 0 && seconds < 9.2e9:
            position += 1
            return .seconds(seconds)
        default: throw unexpected("a duration")
        }
    }

    // MARK: Operators

    /// Everything that binds at least as closely as `least`.
    mutating func expression(_ least: Int = 1) throws(PromQLFault) -> PromQL {
        depth += 1
        defer { depth -= 1 }
        guard depth <= limits.ops.promQLDepth else { throw Self.tooLarge }
        var left = try signed()
        while let sign = operatorHere, sign.precedence >= least {
            parts += 1
            guard parts <= limits.ops.promQLParts else { throw Self.tooLarge }
            position += 1
            let returnsBool = take(word: "bool")
            let matching = try self.matching()
            // Only powers are read from right to left.
            let right = try expression(sign == .power ? sign.precedence : sign.precedence + 1)
            let binary = PromQLBinary(
                sign: sign, left: left, right: right, returnsBool: returnsBool, matching: matching)
            if let reason = binary.fault { throw PromQLFault(reason: reason) }
            left = .binary(binary)
        }
        return left
    }

    private var operatorHere: PromQLOperator? {
        switch token {
        case .sign(let text): PromQLOperator(rawValue: text)
        case .word(let text): PromQLOperator(rawValue: text.lowercased())
        case .number, .duration, .string, .end: nil
        }
    }

    /// A sign binds less closely than a power: `-2^2` is -4.
    private mutating func signed() throws(PromQLFault) -> PromQL {
        let isNegative = token == .sign("-")
        guard isNegative || token == .sign("+") else { return try self.operand() }
        position += 1
        let operand = try expression(PromQLOperator.power.precedence)
        guard operand.kind == .scalar || operand.kind == .vector else {
            throw PromQLFault(reason: "a \(operand.kind.rawValue) has no sign")
        }
        if case .number(let number) = operand { return .number(isNegative ? -number : number) }
        return isNegative ? .negated(operand) : operand
    }

    private mutating func matching() throws(PromQLFault) -> PromQLBinary.Matching? {
        let isOn = take(word: "on")
        guard isOn || take(word: "ignoring") else { return nil }
        var matching = PromQLBinary.Matching(isOn: isOn, labels: try labelNames())
        if take(word: "group_left") {
            matching.many = .left
        } else if take(word: "group_right") {
            matching.many = .right
        }
        if matching.many != .none, token == .sign("(") { matching.included = try labelNames() }
        return matching
    }

    /// `(job, instance)`
    mutating func labelNames() throws(PromQLFault) -> [String] {
        try expect("(")
        var names: [String] = []
        while !take(")") {
            switch token {
            case .word(let name), .string(let name): names.append(name)
            default: throw unexpected("a label")
            }
            position += 1
            guard take(",") || token == .sign(")") else { throw unexpected("a comma") }
        }
        return names
    }
}

extension PromQLBinary {
    /// What Prometheus refuses although it can read it.
    fileprivate var fault: String? {
        let kinds = [left.kind, right.kind]
        if let kind = kinds.first(where: { $0 != .scalar && $0 != .vector }) {
            return "'\(sign.rawValue)' takes no \(kind.rawValue)"
        }
        let scalars = kinds.count { $0 == .scalar }
        if returnsBool, !sign.isComparison { return "'bool' belongs to comparisons, not to '\(sign.rawValue)'" }
        if sign.isComparison, scalars == 2, !returnsBool { return "a comparison of two scalars needs 'bool'" }
        if sign.isSet, scalars > 0 { return "'\(sign.rawValue)' takes vectors only" }
        if matching != nil, scalars > 0 { return "series can only be matched between two vectors" }
        if sign.isSet, let matching, matching.many != .none {
            return "'\(sign.rawValue)' takes no group_left or group_right"
        }
        return nil
    }
}
