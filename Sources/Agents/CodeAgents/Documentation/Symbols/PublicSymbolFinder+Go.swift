import AnalysisKit

extension PublicSymbolFinder {
    /// Names at the top of a package that begin with a capital letter, and methods of such types. A command exports
    /// nothing.
    mutating func findGo() {
        guard let package = (0..<view.count).first(where: { view.symbol($0) == .package }),
            view.text(package + 1) != "main"
        else { return }
        var position = package + 2
        while position < view.count {
            switch view.symbol(position) {
            case .func where view.newlineBefore(position): position = findGoFunction(at: position)
            case .type, .var, .const: position = findGoGroup(at: position)
            default: position = view.skip(position, before: view.count)
            }
        }
    }

    private func isExported(_ name: Int) -> Bool { view.isName(name) && view.text(name).first?.isUppercase == true }

    private mutating func findGoFunction(at position: Int) -> Int {
        var name = position + 1
        var receiver: String?
        var isGeneric = false
        if view.symbol(name) == .openParenthesis {
            let end = view.skip(name, before: view.count)
            // `(r *Type[T])`: the type is the last name before its parameters.
            let type = view.first([.openBracket], from: name + 1, before: end) ?? end - 1
            receiver = view.text(type - 1)
            isGeneric = type < end - 1
            name = end
        }
        var list = name + 1
        if view.symbol(list) == .openBracket { list = view.skip(list, before: view.count) }
        guard view.isName(name), view.symbol(list) == .openParenthesis, let close = view.partner(list) else {
            return position + 1
        }
        var end = close + 1
        while end < view.count, !view.newlineBefore(end) {
            // The braces of a result type.
            let isType = [.interface, .struct].contains(view.symbol(end - 1))
            if view.symbol(end) == .openBrace, !isType { break }
            end = view.skip(end, before: view.count)
        }
        if isExported(name), receiver?.first?.isUppercase != false {
            var symbol = symbol(
                .function, named: name, receiver.map { Scope().inside($0) } ?? Scope(), signature: position..<end,
                documentedAt: position)
            symbol.parameters = goParameters(list)
            symbol.result = view.text((close + 1)..<end)
            if isGeneric || list != name + 1 { symbol.traits.insert(.generic) }
            let known = ["String", "Error", "Unwrap", "Read", "Write", "Close", "ServeHTTP", "Len", "Less", "Swap"]
            if receiver != nil,
                known.contains(symbol.name) || symbol.name.hasPrefix("Marshal") || symbol.name.hasPrefix("Unmarshal")
            {
                symbol.traits.insert(.inherited)
            }
            found.append(symbol)
        }
        return view.skip(end, before: view.count)
    }

    /// In `a, b int, c string` a name without a type has that of the next.
    private func goParameters(_ list: Int) -> [PublicSymbol.Parameter] {
        let parts = view.parts(of: list)
        let isNamed = parts.contains {
            $0.count > 1 && view.isName($0.lowerBound) && view.symbol($0.lowerBound + 1) != .dot
        }
        var parameters: [PublicSymbol.Parameter] = []
        var type = ""
        for part in parts.reversed() {
            if !isNamed || part.count > 1 { type = view.text((part.lowerBound + (isNamed ? 1 : 0))..<part.upperBound) }
            parameters.append(
                PublicSymbol.Parameter(
                    label: nil, name: isNamed ? view.text(part.lowerBound) : "", type: type,
                    isVariadic: type.hasPrefix("...")))
        }
        return parameters.reversed()
    }

    /// `type Name …`, `const Name = …`, or several of them in parentheses, which one comment may explain together.
    private mutating func findGoGroup(at position: Int) -> Int {
        let isType = view.symbol(position) == .type
        let open = position + 1
        guard view.symbol(open) == .openParenthesis else {
            let end = lineEnd(from: open, before: view.count)
            if isExported(open) { addGo(isType ? .type : .value, named: open, from: position, until: end, position) }
            return end
        }
        let end = view.skip(open, before: view.count)
        let shared = isType ? nil : documentation(before: position)
        var entry = open + 1
        while entry < end - 1 {
            let next = min(end - 1, lineEnd(from: entry, before: end))
            if isExported(entry) {
                addGo(isType ? .type : .value, named: entry, from: entry, until: next, entry)
                let last = found.count - 1
                found[last].documentation = found[last].documentation ?? shared ?? trailingComment(of: entry)
            }
            entry = max(entry + 1, next)
        }
        return end
    }

    private mutating func addGo(
        _ kind: PublicSymbol.Kind, named name: Int, from start: Int, until end: Int, _ first: Int
    ) {
        let head = view.first([.openBrace, .equals], from: start, before: end) ?? end
        found.append(symbol(kind, named: name, Scope(), signature: start..<head, documentedAt: first))
    }

    /// A comment behind a declaration, on its line.
    private func trailingComment(of position: Int) -> String? {
        let file = view.file
        let line = view.line(position)
        var index = file.firstToken(from: view.tokens[position].start)
        while index < file.tokens.count, file.line(at: file.tokens[index].start) == line {
            if file.tokens[index].kind == .comment { return file.text(file.tokens[index]) }
            index += 1
        }
        return nil
    }
}
