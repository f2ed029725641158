import AnalysisKit

extension PublicSymbolFinder {
    private static let javaModifiers: Set<String> = [
        "static", "final", "abstract", "default", "synchronized", "native", "strictfp", "sealed", "transient",
        "volatile",
    ]

    /// Public types and their public methods and constants. What an interface lists is public.
    mutating func findJava(in range: Range<Int>, _ scope: Scope) {
        var modifiers = Modifiers()
        var position = range.lowerBound
        while position < range.upperBound {
            if let next = takeJavaModifier(at: position, &modifiers, before: range.upperBound) {
                position = next
            } else {
                position = findJavaMember(at: position, modifiers, scope, range.upperBound)
                modifiers = Modifiers()
            }
        }
    }

    private func takeJavaModifier(at position: Int, _ modifiers: inout Modifiers, before end: Int) -> Int? {
        let next = position + 1
        switch view.symbol(position) {
        case .at where view.symbol(next) != .interface:
            modifiers.take(position, word: "@\(view.text(next))")
            var behind = next + 1
            while view.symbol(behind) == .dot { behind += 2 }
            return view.symbol(behind) == .openParenthesis ? view.skip(behind, before: end) : min(end, behind)
        case .public, .private:
            modifiers.take(position)
            modifiers.access = view.symbol(position) == .public ? .open : .hidden
            return next
        default:
            guard view.isName(position) else { return nil }
            let word = view.text(position)
            if word == "protected" { modifiers.access = .hidden }
            guard word == "protected" || Self.javaModifiers.contains(word) else { return nil }
            modifiers.take(position, word: word)
            return next
        }
    }

    private mutating func findJavaMember(at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int) -> Int {
        switch view.symbol(position) {
        case .import, .package: return min(end, (view.first([.semicolon], from: position, before: end) ?? position) + 1)
        case .class, .interface, .enum, .record:
            guard view.isName(position + 1) else { break }
            return findJavaType(at: position, modifiers, scope, end)
        case .openBrace, .closeBrace, .semicolon, .at: return view.skip(position, before: end)
        default: break
        }
        // A member of a type: its name stands before `(`, `=` or `;`.
        let start = view.skipAngles(position, before: end)
        guard !scope.container.isEmpty,
            let mark = view.first([.openParenthesis, .equals, .semicolon, .openBrace], from: start, before: end)
        else { return view.skip(position, before: end) }
        let isOpen = modifiers.access == .open || (scope.isOpen && modifiers.access == .unstated)
        let name = mark - 1
        // The short constructor of a record.
        if view.symbol(mark) == .openBrace { return view.skip(mark, before: end) }
        guard view.symbol(mark) == .openParenthesis else {
            let isConstant = scope.isOpen || (modifiers.words.contains("static") && modifiers.words.contains("final"))
            if isOpen, isConstant, view.isName(name), name > position {
                found.append(
                    symbol(
                        .value, named: name, scope, signature: position..<mark,
                        documentedAt: modifiers.first ?? position))
            }
            return min(end, (view.first([.semicolon], from: mark, before: end) ?? mark) + 1)
        }
        let behind = view.skip(mark, before: end)
        let tail = view.first([.openBrace, .semicolon], from: behind, before: end) ?? end
        if isOpen, view.isName(name) {
            let isConstructor = name == position
            var symbol = symbol(
                isConstructor ? .initialiser : .function, named: name, scope, signature: position..<tail,
                documentedAt: modifiers.first ?? position)
            symbol.parameters = view.parts(of: mark).map { part in
                let name = part.upperBound - 1
                return PublicSymbol.Parameter(
                    label: nil, name: view.text(name), type: view.text(part.lowerBound..<max(part.lowerBound, name)))
            }
            symbol.result = isConstructor ? "" : view.text(start..<name)
            if start != position { symbol.traits.insert(.generic) }
            if modifiers.words.contains("static") { symbol.traits.insert(.static) }
            if modifiers.words.contains("@Override") || isJavaAccessor(symbol) { symbol.traits.insert(.inherited) }
            found.append(symbol)
        }
        return view.skip(tail, before: end)
    }

    /// `getName()`, `isOpen()`, `setName(…)`, and the method that begins a program say nothing that their names do not.
    private func isJavaAccessor(_ symbol: PublicSymbol) -> Bool {
        let name = symbol.name
        if name == "main" { return symbol.traits.contains(.static) }
        func begins(_ prefix: String) -> Bool {
            name.hasPrefix(prefix) && name.dropFirst(prefix.count).first?.isUppercase == true
        }
        return symbol.parameters.isEmpty ? begins("get") || begins("is") : symbol.parameters.count == 1 && begins("set")
    }

    private mutating func findJavaType(at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int) -> Int {
        guard let body = view.first([.openBrace], from: position + 2, before: end) else { return position + 1 }
        let behind = view.skip(body, before: end)
        guard modifiers.access == .open || (scope.isOpen && modifiers.access == .unstated) else { return behind }
        found.append(
            symbol(
                .type, named: position + 1, scope, signature: position..<body, documentedAt: modifiers.first ?? position
            ))
        guard scope.depth < Self.deepestScope else { return behind }
        var start = body + 1
        let close = max(start, behind - 1)
        // The constants of an enumeration end with a semicolon, if anything follows them.
        if view.symbol(position) == .enum {
            start = (view.first([.semicolon], from: start, before: close) ?? close - 1) + 1
        }
        var inner = scope.inside(view.text(position + 1))
        inner.isOpen = view.symbol(position) == .interface
        inner.isProtocol = inner.isOpen
        findJava(in: min(start, close)..<close, inner)
        return behind
    }
}
