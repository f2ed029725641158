import AnalysisKit

extension PublicSymbolFinder {
    mutating func addScriptType(at position: Int, until end: Int, _ modifiers: Modifiers) {
        var symbol = symbol(
            .type, named: position + 1, Scope(), signature: position..<end, documentedAt: modifiers.first ?? position)
        if modifiers.words.contains("default") { symbol.traits.insert(.defaultExport) }
        found.append(symbol)
    }

    /// A constant whose value may be a function.
    mutating func addScriptValue(named name: Int, from start: Int, _ modifiers: Modifiers) {
        let end = min(view.count, name + 80)
        let equals = view.first([.equals, .semicolon], from: name + 1, before: end) ?? end
        var value = equals + 1
        let isAsynchronous = view.symbol(value) == .async
        if isAsynchronous { value += 1 }
        var modifiers = modifiers
        if isAsynchronous { modifiers.words.insert("async") }
        if view.symbol(value) == .function {
            value += 1
            if view.symbol(value) == .star { value += 1 }
            if view.isName(value) { value += 1 }
            return addScriptFunction(named: name, from: start, modifiers, list: value)
        }
        let list = view.skipAngles(value, before: end)
        let behind = view.skip(list, before: view.count)
        if view.symbol(list) == .openParenthesis, [.fatArrow, .colon].contains(view.symbol(behind)) {
            return addScriptFunction(named: name, from: start, modifiers, list: value)
        }
        found.append(
            symbol(
                .value, named: name, Scope(), signature: start..<min(equals, name + 12),
                documentedAt: modifiers.first ?? start))
    }

    mutating func addScriptFunction(
        named name: Int, from start: Int, _ modifiers: Modifiers, list: Int, in scope: Scope = Scope()
    ) {
        let open = view.skipAngles(list, before: view.count)
        guard view.symbol(open) == .openParenthesis, let close = view.partner(open) else { return }
        let signature = "\(view.text(name))\(view.text(open..<(close + 1)))"
        var symbol = symbol(
            .function, named: name, scope, signature: name..<name, documentedAt: modifiers.first ?? start)
        // Several signatures of one function share one text.
        if let last = found.last, last.name == symbol.name, last.container == scope.container {
            found.removeLast()
            symbol.documentation = symbol.documentation ?? last.documentation
        }
        symbol.signature = signature
        symbol.parameters = view.parts(of: open).map(scriptParameter)
        symbol.result = scriptResult(after: close)
        if list != open { symbol.traits.insert(.generic) }
        if modifiers.words.contains("async") { symbol.traits.insert(.asynchronous) }
        if modifiers.words.contains("default") { symbol.traits.insert(.defaultExport) }
        if modifiers.words.contains("static") { symbol.traits.insert(.static) }
        if modifiers.words.contains("override") { symbol.traits.insert(.inherited) }
        found.append(symbol)
    }

    private func scriptResult(after close: Int) -> String {
        guard view.symbol(close + 1) == .colon else { return "" }
        let start = close + 2
        var next = start
        let limit = min(view.count, start + 60)
        while next < limit, ![.fatArrow, .semicolon].contains(view.symbol(next)) {
            // A brace where a type is expected is one.
            let isType = next == start || [.bar, .ampersand, .less, .comma].contains(view.symbol(next - 1))
            if view.symbol(next) == .openBrace, !isType { break }
            next = view.skip(next, before: limit)
        }
        return view.text(start..<next)
    }

    private func scriptParameter(_ part: Range<Int>) -> PublicSymbol.Parameter {
        let isRest = view.symbol(part.lowerBound) == .ellipsis
        let name = (part.lowerBound..<part.upperBound).first {
            view.isName($0) && !["public", "private", "protected", "readonly"].contains(view.text($0))
        }
        let isPattern = [.openBrace, .openBracket].contains(view.symbol(part.lowerBound))
        let colon = view.first([.colon], from: part.lowerBound, before: part.upperBound) ?? part.upperBound
        let value = view.first([.equals], from: part.lowerBound, before: part.upperBound) ?? part.upperBound
        let isOptional = colon > part.lowerBound && view.symbol(colon - 1) == .question
        return PublicSymbol.Parameter(
            label: nil, name: isPattern ? "" : name.map(view.text) ?? "",
            type: colon < value ? view.text((colon + 1)..<value) : "",
            hasDefault: value < part.upperBound || isOptional,
            isVariadic: isRest)
    }
}
