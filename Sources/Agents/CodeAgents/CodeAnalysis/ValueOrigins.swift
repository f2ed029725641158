import AnalysisKit

/// Estimates where the value of an expression comes from, by following assignments within one file.
final class ValueOrigins {
    /// From the safest to the most dangerous.
    enum Origin: Comparable {
        case constant
        /// A number, a setting, or the result of a quoting function.
        case escaped
        case unknown
        /// Taken from an HTTP request or from the program's input.
        case untrusted
    }

    struct Value {
        var origin = Origin.constant
        /// The value includes literal text.
        var hasText = false
        /// The value depends on a parameter or another variable that is set elsewhere, not only on calls and fields.
        var hasInput = false

        /// Whether someone other than the program is known or likely to choose the value.
        var isExposed: Bool { origin == .untrusted || (origin == .unknown && hasInput) }

        /// Literal text joined with something that is neither constant nor escaped.
        var isBuilt: Bool { hasText && origin >= .unknown }

        mutating func merge(_ other: Value) {
            origin = max(origin, other.origin)
            hasText = hasText || other.hasText
            hasInput = hasInput || other.hasInput
        }
    }

    private struct Assignment {
        var position: Int
        var value: Int
        /// Declared as a constant, or assigned at the top level of the file.
        var isShared: Bool
    }

    let view: CodeView
    private lazy var assignments: [String: [Assignment]] = findAssignments()
    private lazy var functionStarts: [Int] = findFunctionStarts()

    /// Bounds on the work for one expression.
    private static let deepestLookup = 3
    private static let longestExpression = 200
    private static let assignmentsPerName = 6

    private static let untrustedPrefixes: [String] =
        [
            "$_GET", "$_POST", "$_REQUEST", "$_COOKIE", ".getParameter(", ".FormValue(", ".URL.Query(", ".PostForm(",
            "Request.Query", "Request.Form", "location.hash", "location.search", "location.href", "document.URL",
            "document.referrer", "searchParams.get(",
        ]
        + ["args", "form", "GET", "POST", "values", "json", "get_json", "query", "cookies", "data", "headers"].map {
            "request.\($0)"
        }
        + ["query", "body", "params", "cookies", "headers"].map { "req.\($0)" }
    private static let escapingWords = [
        "quot", "escap", "sanit", "purif", "placeholder", "shellwords", "encodeuri", "htmlspecialchars", "htmlentities",
        "htmlencode", "forhtml", "urlencode", "esc_html", "esc_attr", "bleach",
    ]
    /// Functions that return a number, a digest or a placeholder.
    private static let harmlessFunctions: Set<String> = [
        "int", "float", "len", "parseInt", "parseFloat", "Number", "intval", "Itoa", "Atoi", "to_i", "nameof", "sizeof",
        "length", "Length", "Count", "md5", "sha1", "hexdigest", "password_hash", "parameter",
    ]
    /// Objects whose fields the operator sets.
    private static let settings: Set<String> = ["config", "cfg", "conf", "settings"]
    /// Words that add nothing of their own to a value.
    private static let neutralWords: Set<String> = [
        "str", "String", "string", "format", "Format", "Sprintf", "sprintf", "fmt", "new", "true", "false", "True",
        "False", "null", "nil", "None", "await", "_", "gettext", "__dirname", "__DIR__",
    ]

    init(_ view: CodeView) { self.view = view }

    /// The value of an expression among the file's tokens.
    func value(of range: Range<Int>) -> Value { value(of: range, in: view, at: range.lowerBound, depth: 0) }

    /// The value of an expression that is interpolated into the string at a position.
    func value(of expression: String, at position: Int) -> Value { value(of: expression, at: position, depth: 0) }

    /// The position of the first token of the function around a position, or 0.
    func functionStart(before position: Int) -> Int {
        let index = functionStarts.partitionPoint { $0 > position }
        return index > 0 ? functionStarts[index - 1] : 0
    }

    private func value(of expression: String, at position: Int, depth: Int) -> Value {
        let inner = CodeView(SourceFile(path: "", bytes: Array(expression.utf8), language: view.file.language))
        return value(of: 0..<inner.count, in: inner, at: position, depth: depth)
    }

    private func value(of range: Range<Int>, in code: CodeView, at position: Int, depth: Int) -> Value {
        guard depth <= Self.deepestLookup else { return Value(origin: .unknown, hasInput: true) }
        var result = Value(origin: range.count > Self.longestExpression ? .unknown : .constant)
        let end = min(range.upperBound, range.lowerBound + Self.longestExpression)
        var start = range.lowerBound
        var next = start
        while start < end {
            guard next == end || code.separatesOperands(next) else {
                next = code.skip(next, before: end)
                continue
            }
            // The condition of `a ? b : c` and of `b if a else c` is not part of the value.
            let isCondition = next < end && [.question, .else].contains(code.symbol(next)) && code.spaceBefore(next)
            if !isCondition {
                var value = operand(start..<next, in: code, at: position, depth: depth)
                // The default in `a || "none"` is not joined with the value.
                if value.origin == .constant, [.orOr, .coalesce, .or].contains(code.symbol(start - 1)) {
                    value.hasText = false
                }
                result.merge(value)
            }
            next += 1
            start = next
        }
        return result
    }

    private func operand(_ range: Range<Int>, in code: CodeView, at position: Int, depth: Int) -> Value {
        let names = range.filter(code.isName).map(code.text)
        let strings = range.filter { code.tokens[$0].isString }.map(code.text)
        let startsWithText = range.prefix(5).contains { index in
            code.tokens[index].isString && (index == range.lowerBound || Self.neutralWords.contains(names.first ?? ""))
        }
        // `", ".join("?" for _ in ids)`
        let isPlaceholders = strings.contains { ["?", "%s"].contains($0.filter { !"\"'`, ".contains($0) }) }
        if isPlaceholders && !names.contains(where: { $0 != "_" && Self.neutralWords.contains($0) }) {
            return Value(origin: .escaped)
        }
        if names.contains(where: Self.isEscaping) { return Value(origin: .escaped, hasText: startsWithText) }
        if isUntrusted(range.filter { !code.tokens[$0].isString }.map(code.text).joined()) {
            return Value(origin: .untrusted, hasText: startsWithText)
        }
        var result = Value(hasText: startsWithText)
        for index in range {
            if code.kind(index) == .interpolation {
                for slot in TextTemplate(code, at: index, .interpolated).slots.prefix(20) {
                    let value = value(of: slot.content, at: position, depth: depth + 1)
                    result.merge(Value(origin: value.origin, hasInput: value.hasInput))
                }
            } else if code.isName(index), !code.isMember(index), code.symbol(index + 1) != .equals {
                let value = reference(at: index, in: code, at: position, depth: depth)
                result.merge(
                    Value(origin: value.origin, hasText: value.hasText && names.count == 1, hasInput: value.hasInput))
            }
        }
        return result
    }

    private static func isEscaping(_ name: String) -> Bool {
        let lowercased = name.lowercased()
        return harmlessFunctions.contains(name)
            || (escapingWords.contains(where: { lowercased.contains($0) }) && !lowercased.hasPrefix("un")
                && !lowercased.contains("quota"))
    }

    private func isUntrusted(_ text: String) -> Bool {
        if text.hasPrefix("input(") || Self.untrustedPrefixes.contains(where: { text.contains($0) }) { return true }
        switch view.file.language {
        case .ruby: return text.hasPrefix("params[:")
        case .c, .cpp: return text.hasPrefix("argv[")
        default: return false
        }
    }

    /// The value of a name with the members that follow it, such as `config.table`.
    private func reference(at index: Int, in code: CodeView, at position: Int, depth: Int) -> Value {
        var last = index
        while code.isName(last + 2), code.isMember(last + 2) { last += 2 }
        let (name, member) = (code.text(index), code.text(last))
        if Self.neutralWords.contains(name) { return Value() }
        if code.symbol(index + 1) == .openParenthesis { return Value(origin: .unknown) }
        let isCapitalised = member.count > 1 && member.contains(where: \.isLetter) && member == member.uppercased()
        if isCapitalised || (member.hasPrefix("PRI") && code.file.language != .python) { return Value() }
        let owners = (index..<last).map { code.text($0).lowercased() }
        if !Self.settings.isDisjoint(with: owners) { return Value(origin: .escaped) }
        var value = lookUp(name, at: position, depth: depth)
        if last > index, ["self", "this", "$this"].contains(name) || name.first?.isUppercase == true {
            value.hasInput = false
        }
        // A field can be assigned anywhere; a method of a constant returns a constant.
        if last > index, code.symbol(last + 1) != .openParenthesis { value.origin = max(value.origin, .unknown) }
        return value
    }

    private func lookUp(_ name: String, at position: Int, depth: Int) -> Value {
        let all = assignments[name] ?? []
        let start = functionStart(before: position)
        let earlier = all[..<all.partitionPoint { $0.position >= position }].suffix(Self.assignmentsPerName)
        var candidates = earlier.filter { $0.position >= start }
        if candidates.isEmpty, all.count <= Self.assignmentsPerName, all.allSatisfy(\.isShared) { candidates = all }
        // After `name = escape(name)` the earlier values no longer count.
        let latest = candidates.lastIndex { replacesValue($0, before: position) }
        if let latest { candidates.removeFirst(latest) }
        let isPassedIn = latest == nil && isParameter(name, ofFunctionAt: start)
        var result = candidates.isEmpty || isPassedIn ? Value(origin: .unknown, hasInput: true) : Value()
        for assignment in candidates {
            let range = assignment.value..<view.expressionEnd(from: assignment.value)
            // An empty list or buffer is filled later.
            let isContainer = [.openBracket, .openBrace, .new].contains(view.symbol(range.lowerBound))
            result.merge(value(of: range, in: view, at: assignment.position, depth: depth + 1))
            if isContainer { result.merge(Value(origin: .unknown, hasInput: true)) }
        }
        return result
    }

    /// Whether an assignment is a statement of its own that, judging by indentation, always runs before a position.
    private func replacesValue(_ assignment: Assignment, before position: Int) -> Bool {
        let name = assignment.position - 1
        guard view.symbol(assignment.position) == .equals, view.isName(name), view.newlineBefore(name),
            (1...Self.longestExpression).contains(position - name)
        else { return false }
        let column = view.indentation(name)
        return view.line(name) < view.line(position)
            && (name...position).allSatisfy { !view.newlineBefore($0) || view.indentation($0) >= column }
            && view.expressionEnd(from: assignment.value) <= position
    }

    private func isParameter(_ name: String, ofFunctionAt start: Int) -> Bool {
        guard functionStarts.first.map({ $0 <= start }) == true,
            let open = view.first([.openParenthesis], from: start, before: min(view.count, start + 20))
        else { return false }
        var end = view.skip(open, before: view.count)
        // In Go the receiver comes first.
        if view.file.language == .go, view.symbol(end + 1) == .openParenthesis {
            end = view.skip(end + 1, before: view.count)
        }
        return (open..<end).prefix(Self.longestExpression).contains { view.isName($0) && view.text($0) == name }
    }

    private func findAssignments() -> [String: [Assignment]] {
        var found: [String: [Assignment]] = [:]
        var brackets: [Symbol] = []
        for position in 0..<view.count {
            let symbol = view.symbol(position)
            if let partner = view.partner(position) {
                if partner > position { brackets.append(symbol) } else { _ = brackets.popLast() }
            }
            guard [.equals, .define, .plusEquals].contains(symbol), view.symbol(position + 1) != .equals else {
                continue
            }
            var name = position - 1
            // `const { a, b } = value` gives each name a part of the value.
            if view.symbol(name) == .closeBrace, let open = view.partner(name),
                [.const, .let, .var].contains(view.symbol(open - 1))
            {
                for part in open..<name where view.isName(part) && view.symbol(part + 1) != .colon {
                    found[view.text(part), default: []].append(
                        Assignment(position: position, value: position + 1, isShared: false))
                }
            }
            // PHP's `.=`, and `name: Type =`.
            if view.symbol(name) == .dot { name -= 1 }
            if view.symbol(name - 1) == .colon, view.isName(name - 2), !view.newlineBefore(name) { name -= 2 }
            guard view.isName(name), !view.isMember(name) else { continue }
            // Inside parentheses it is a named argument, except in Go's `const ( … )`.
            let isGroup = brackets.last == .openParenthesis
            guard !isGroup || view.file.language == .go else { continue }
            let isDeclaredConstant = (max(0, name - 3)..<name).contains {
                ["const", "final", "readonly", "val", "let"].contains(view.text($0))
            }
            let isShared = symbol != .plusEquals && (isDeclaredConstant || isGroup || view.indentation(name) == 0)
            found[view.text(name), default: []].append(
                Assignment(position: position, value: position + 1, isShared: isShared))
        }
        return found
    }

    private func findFunctionStarts() -> [Int] {
        guard FunctionFinder.covers(view.file.language) else {
            return (0..<view.count).filter { [.def, .function].contains(view.symbol($0)) || view.text($0) == "fun" }
        }
        let lineStarts = view.file.lineStarts
        return FunctionFinder.functions(in: view.file).map { view.firstToken(from: Int(lineStarts[$0.firstLine - 1])) }
    }
}

extension CodeView {
    /// Whether a name is accessed on something else, as in `a.name`, `a->name` and `a::name`.
    func isMember(_ position: Int) -> Bool {
        switch symbol(position - 1) {
        case .dot: file.language != .php
        case .questionDot, .arrow, .pathSeparator: true
        default: false
        }
    }

    /// Whether a token concatenates strings.
    func isConcatenation(_ position: Int) -> Bool {
        if symbol(position) == .plus { return true }
        return symbol(position) == .dot && (file.language == .php || symbol(position + 1) == .dollar)
    }

    fileprivate func separatesOperands(_ position: Int) -> Bool {
        isConcatenation(position)
            || [.comma, .percent, .question, .colon, .orOr, .coalesce, .or, .if, .else].contains(symbol(position))
    }

    /// The position after the expression that starts at a token: at a separator, a closing bracket or the line's end.
    func expressionEnd(from start: Int) -> Int {
        let limit = min(count, start + 400)
        var next = start
        while next < limit {
            if [.semicolon, .comma, .closeParenthesis, .closeBracket, .closeBrace].contains(symbol(next)) { break }
            let continues = isConcatenation(next) || isConcatenation(next - 1) || symbol(next) == .dot
            if next > start, newlineBefore(next), !continues { break }
            next = skip(next, before: count)
        }
        return min(next, count)
    }
}

extension Array {
    /// The index of the first element that satisfies a predicate, which must hold for all later ones too.
    fileprivate func partitionPoint(_ isPast: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isPast(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
