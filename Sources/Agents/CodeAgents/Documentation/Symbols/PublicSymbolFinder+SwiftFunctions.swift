import AnalysisKit

extension PublicSymbolFinder {
    /// Requirements of protocols that every reader knows.
    private static let swiftWitnesses: Set<String> = [
        "hash", "encode", "description", "debugDescription", "errorDescription", "rawValue", "hashValue",
        "customMirror",
        "body", "next", "makeIterator", "startIndex", "endIndex", "index", "formIndex",
        "appendLiteral", "appendInterpolation",
    ]

    /// Returns where to go on.
    mutating func findSwiftFunction(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int
    ) -> Int {
        var list = position + 1
        // An operator's name may be several signs; the `<` of generics follows a name.
        while list < end, list < position + 6, view.symbol(list) != .openParenthesis {
            if view.symbol(list) == .less, list > position + 1 || view.symbol(position) != .func { break }
            list += 1
        }
        let name = view.symbol(position) == .func ? position + 1 : position
        let isGeneric = view.symbol(list) == .less
        list = view.skipAngles(list, before: end)
        guard view.symbol(list) == .openParenthesis, let close = view.partner(list), close < end else {
            return position + 1
        }
        var effects: PublicSymbol.Traits = isGeneric ? .generic : []
        let (tail, result) = swiftTail(after: close, before: end, &effects)
        if isOpen(modifiers, in: scope) {
            var symbol = symbol(
                view.symbol(position) == .func ? .function : .initialiser, named: name, scope,
                signature: position..<tail, documentedAt: modifiers.first ?? position)
            symbol.parameters = view.parts(of: list).map(swiftParameter)
            symbol.result = result
            symbol.traits.formUnion(effects)
            takeModifiers(modifiers, to: &symbol)
            let isInitialiser = view.symbol(position) == .`init`
            if !view.isName(name) || (isInitialiser && isWitnessInitialiser(symbol.parameters)) {
                symbol.traits.insert(.inherited)
            }
            found.append(symbol)
        }
        return view.symbol(tail) == .openBrace ? view.skip(tail, before: end) : max(tail, position + 1)
    }

    func takeModifiers(_ modifiers: Modifiers, to symbol: inout PublicSymbol) {
        if modifiers.words.contains("static") {
            symbol.traits.insert(.static)
            symbol.signature = "static \(symbol.signature)"
        }
        if modifiers.words.contains("mutating") { symbol.traits.insert(.mutating) }
        if modifiers.words.contains("override") || Self.swiftWitnesses.contains(symbol.name) {
            symbol.traits.insert(.inherited)
        }
    }

    private func isWitnessInitialiser(_ parameters: [PublicSymbol.Parameter]) -> Bool {
        guard parameters.count == 1, let label = parameters[0].label else { return false }
        return label == "rawValue" || label == "from" || label.hasSuffix("Literal")
    }

    /// Over effects, result and conditions to the body or the end of a requirement.
    private func swiftTail(
        after close: Int, before end: Int, _ effects: inout PublicSymbol.Traits
    ) -> (end: Int, result: String) {
        var next = close + 1
        var result: Int?
        var resultEnd: Int?
        while next < end {
            let symbol = view.symbol(next)
            if [.openBrace, .closeBrace, .semicolon, .equals].contains(symbol) { break }
            let isContinued =
                [.arrow, .where, .async, .throws, .rethrows].contains(symbol)
                || [.arrow, .comma, .ampersand, .colon, .dot, .where].contains(view.symbol(next - 1))
            if view.newlineBefore(next), !isContinued { break }
            switch symbol {
            case .async where result == nil: effects.insert(.asynchronous)
            case .throws where result == nil: effects.insert(.throwing)
            case .arrow where result == nil: result = next + 1
            case .where: resultEnd = resultEnd ?? next
            default: break
            }
            next = view.skip(next, before: end)
        }
        guard let result, result < next else { return (next, "") }
        return (next, view.text(result..<max(result, resultEnd ?? next)))
    }

    private func swiftParameter(_ part: Range<Int>) -> PublicSymbol.Parameter {
        let colon = view.first([.colon], from: part.lowerBound, before: part.upperBound) ?? part.upperBound
        let value = view.first([.equals], from: colon, before: part.upperBound) ?? part.upperBound
        let names = (part.lowerBound..<colon).filter(view.isName).map(view.text)
        let label = names.first == "_" ? nil : names.first
        let type = colon < value ? view.text((colon + 1)..<value) : ""
        return PublicSymbol.Parameter(
            label: label, name: names.last ?? "", type: type, hasDefault: value < part.upperBound,
            isVariadic: view.symbol(value - 1) == .ellipsis)
    }
}
