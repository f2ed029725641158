import AnalysisKit

/// Estimates where the value of an expression comes from, by following assignments within one file.
final class ValueOrigins {
    /// From the safest to the most dangerous.
    enum Origin: Comparable {
        case constant
        /// A number, a setting, a generated name, or the result of a quoting function.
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
        /// The program has created the value, such as a temporary file, so its fields are no input either.
        var isGenerated = false

        /// Whether someone other than the program is known or likely to choose the value.
        var isExposed: Bool { origin == .untrusted || (origin == .unknown && hasInput) }

        /// Literal text joined with something that is neither constant nor escaped.
        var isBuilt: Bool { hasText && origin >= .unknown }

        mutating func merge(_ other: Value) {
            origin = max(origin, other.origin)
            hasText = hasText || other.hasText
            hasInput = hasInput || other.hasInput
            isGenerated = isGenerated || other.isGenerated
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
    /// By the function's start; nil for one that other files can call.
    private var privateFunctions: [Int: PrivateFunction?] = [:]

    /// Bounds on the work for one expression.
    private static let deepestLookup = 4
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
    /// Functions whose result consists of their arguments and of text that the program generates.
    private static let generators: Set<String> = [
        "mkstemp", "mkdtemp", "mktemp", "NamedTemporaryFile", "TemporaryDirectory", "gettempdir", "uuid1", "uuid4",
        "strftime", "token_hex", "getpid", "randomUUID", "mkdtempSync", "tmpdir", "tempnam", "sys_get_temp_dir",
        "uniqid",
        "createTempFile", "createTempDirectory", "MkdirTemp", "CreateTemp", "TempDir", "GetTempFileName", "NewGuid",
    ]
    /// Modules whose `join` adds nothing to its arguments.
    private static let pathModules: Set<String> = ["os", "path", "filepath"]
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
        let positions = code.positionArguments(in: range)
        let isEscaped = range.contains { code.isName($0) && !positions.contains($0) && Self.isEscaping(code.text($0)) }
        if isEscaped { return Value(origin: .escaped, hasText: startsWithText) }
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
                var value = reference(at: index, in: code, at: position, depth: depth)
                value.hasText = value.hasText && names.count == 1
                result.merge(value)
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
        if code.symbol(last + 1) == .openParenthesis {
            if Self.generators.contains(member) { return Value(origin: .escaped, isGenerated: true) }
            if Self.pathModules.contains(name), member.lowercased() == "join" { return Value() }
            if last == index { return Value(origin: .unknown) }
        }
        let isCapitalised = member.count > 1 && member.contains(where: \.isLetter) && member == member.uppercased()
        if isCapitalised || (member.hasPrefix("PRI") && code.file.language != .python) { return Value() }
        // In Swift, a type's own property and the raw value of a case are written in the source.
        let isStatic = name.first?.isUppercase == true && last == index + 2 && code.symbol(last + 1) != .openParenthesis
        if code.file.language == .swift, isStatic || member == "rawValue" { return Value(origin: .escaped) }
        let owners = (index..<last).map { code.text($0).lowercased() }
        if !Self.settings.isDisjoint(with: owners) { return Value(origin: .escaped) }
        var value = lookUp(name, at: position, depth: depth)
        if last > index, ["self", "this", "$this"].contains(name) || name.first?.isUppercase == true {
            value.hasInput = false
        }
        // A field can be assigned anywhere; a method of a constant returns a constant.
        if last > index, code.symbol(last + 1) != .openParenthesis, !value.isGenerated {
            value.origin = max(value.origin, .unknown)
        }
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
        if isPassedIn, let passed = passedValue(of: name, toFunctionAt: start, depth: depth) { result = passed }
        for assignment in candidates {
            let range = assignment.value..<view.expressionEnd(from: assignment.value)
            // An empty list or buffer is filled later.
            let isContainer = [.openBracket, .openBrace, .new].contains(view.symbol(range.lowerBound))
            result.merge(value(of: range, in: view, at: assignment.position, depth: depth + 1))
            if isContainer { result.merge(Value(origin: .unknown, hasInput: true)) }
        }
        return result
    }

    /// What a web framework or the callers of a private function pass for a parameter. Nil unless that is known to be
    /// safe or untrusted.
    private func passedValue(of parameter: String, toFunctionAt start: Int, depth: Int) -> Value? {
        if let open = view.first([.openParenthesis], from: start, before: min(view.count, start + 20)),
            RouteHandler(view: view, start: start, open: open).takesFromRequest(parameter)
        {
            return Value(origin: .untrusted, hasInput: true)
        }
        if privateFunctions[start] == nil { privateFunctions[start] = .some(PrivateFunction(at: start, in: view)) }
        guard let arguments = privateFunctions[start]??.arguments(for: parameter) else { return nil }
        var result = Value()
        for range in arguments { result.merge(value(of: range, in: view, at: range.lowerBound, depth: depth + 1)) }
        return result.origin == .unknown ? nil : Value(origin: result.origin, hasInput: result.origin == .untrusted)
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
            if view.file.language == .python, let bound = view.withBinding(at: position) {
                found[bound.name, default: []].append(
                    Assignment(position: position, value: bound.value, isShared: false))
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
            for target in view.targets(endingAt: name, value: position + 1) {
                found[view.text(target), default: []].append(
                    Assignment(position: position, value: position + 1, isShared: isShared))
            }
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
