import AnalysisKit

extension PublicSymbolFinder {
    /// What is `pub` without a restriction, in modules that are public themselves, and what public traits require.
    mutating func findRust(in range: Range<Int>, _ scope: Scope) {
        var modifiers = Modifiers()
        var position = range.lowerBound
        while position < range.upperBound {
            if let next = takeRustModifier(at: position, &modifiers, before: range.upperBound) {
                position = next
            } else {
                position = findRustItem(at: position, modifiers, scope, range.upperBound)
                modifiers = Modifiers()
            }
        }
    }

    private func takeRustModifier(at position: Int, _ modifiers: inout Modifiers, before end: Int) -> Int? {
        let next = position + 1
        switch view.symbol(position) {
        case .hash:
            let list = view.symbol(next) == .bang ? next + 1 : next
            guard view.symbol(list) == .openBracket else { return nil }
            let behind = view.skip(list, before: end)
            modifiers.take(position, word: view.text(list..<behind).filter { $0 != " " })
            return behind
        case .unsafe, .async, .default:
            modifiers.take(position, word: view.text(position))
            return next
        case .const where [.fn, .unsafe, .async].contains(view.symbol(next)):
            modifiers.take(position)
            return next
        default:
            guard view.isName(position) else { return nil }
            switch view.text(position) {
            case "pub":
                modifiers.take(position)
                // `pub(crate)` and the like stay in the crate.
                modifiers.access = view.symbol(next) == .openParenthesis ? .hidden : .open
                return modifiers.access == .hidden ? view.skip(next, before: end) : next
            case "extern" where view.kind(next) == .string && view.symbol(next + 1) == .fn: return next + 1
            default: return nil
            }
        }
    }

    private mutating func findRustItem(at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int) -> Int {
        let isTest = modifiers.words.contains { $0.hasPrefix("[cfg(test") || $0 == "[test]" || $0 == "[doc(hidden)]" }
        let isOpen = !isTest && (modifiers.access == .open || (scope.isOpen && modifiers.access == .unstated))
        let name = position + 1
        let first = modifiers.first ?? position
        switch view.symbol(position) {
        case .impl:
            guard let body = view.first([.openBrace, .semicolon], from: name, before: end),
                view.symbol(body) == .openBrace
            else { return name }
            let type = view.skipAngles(name, before: body)
            // What `impl Trait for Type` says is the trait's business.
            let isWitness = view.first([.for], from: type, before: body) != nil
            if !isWitness, !isTest, scope.depth < Self.deepestScope {
                findRust(
                    in: (body + 1)..<max(body + 1, view.skip(body, before: end) - 1), scope.inside(view.text(type)))
            }
            return view.skip(body, before: end)
        case .fn where view.isName(name): return findRustFunction(at: position, modifiers, scope, isOpen, end)
        case .struct, .enum, .trait, .mod, .type, .const, .static:
            guard view.isName(name) else { break }
            let tail = view.first([.openBrace, .semicolon, .equals], from: name, before: end) ?? end
            let isModule = view.symbol(position) == .mod
            if isOpen, !isModule {
                let isValue = [.const, .static].contains(view.symbol(position))
                found.append(
                    symbol(
                        isValue ? .value : .type, named: name, scope, signature: position..<tail, documentedAt: first))
            }
            if view.symbol(tail) == .openBrace, isOpen, isModule || view.symbol(position) == .trait,
                scope.depth < Self.deepestScope
            {
                var inner = scope.inside(view.text(name))
                inner.isOpen = !isModule
                inner.isProtocol = !isModule
                findRust(in: (tail + 1)..<max(tail + 1, view.skip(tail, before: end) - 1), inner)
            }
            if view.symbol(tail) == .openBrace { return view.skip(tail, before: end) }
            return min(end, (view.first([.semicolon], from: tail, before: end) ?? tail) + 1)
        case .use: return min(end, (view.first([.semicolon], from: name, before: end) ?? position) + 1)
        default: break
        }
        return view.skip(position, before: end)
    }

    private mutating func findRustFunction(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ isOpen: Bool, _ end: Int
    ) -> Int {
        let name = position + 1
        let list = view.skipAngles(name + 1, before: end)
        guard view.symbol(list) == .openParenthesis else { return name }
        let behind = view.skip(list, before: end)
        let tail = view.first([.openBrace, .semicolon], from: behind, before: end) ?? end
        if isOpen {
            var symbol = symbol(
                .function, named: name, scope, signature: position..<tail, documentedAt: modifiers.first ?? position)
            symbol.parameters = view.parts(of: list).compactMap { part in
                guard let colon = view.first([.colon], from: part.lowerBound, before: part.upperBound) else {
                    return nil
                }
                return PublicSymbol.Parameter(
                    label: nil, name: view.text(colon - 1), type: view.text((colon + 1)..<part.upperBound))
            }
            let conditions = view.first([.where], from: behind, before: tail) ?? tail
            if view.symbol(behind) == .arrow { symbol.result = view.text((behind + 1)..<conditions) }
            if list != name + 1 { symbol.traits.insert(.generic) }
            if modifiers.words.contains("async") { symbol.traits.insert(.asynchronous) }
            found.append(symbol)
        }
        return view.skip(tail, before: end)
    }
}
