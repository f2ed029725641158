import AnalysisKit

extension PublicSymbolFinder {
    private struct PythonScope {
        var column: Int
        var scope: Scope
        var isPublic: Bool
        var isFunction: Bool
    }

    /// Functions and classes outside of functions whose name, and whose class's, does not begin with an underscore.
    /// What a module lists in `__all__` is public, and then nothing else at its top.
    mutating func findPython() {
        // `_compat.py` and `_vendor/` are nobody's business but the package's.
        let isPrivate = view.file.path.split(separator: "/").contains { $0.hasPrefix("_") && !$0.hasPrefix("__") }
        guard !isPrivate else { return }
        let listed = pythonExports()
        var scopes: [PythonScope] = []
        var decorators: Set<String> = []
        var first: Int?
        var position = 0
        while position < view.count {
            guard view.newlineBefore(position), !isContinued(position) else {
                position = view.skip(position, before: view.count)
                continue
            }
            let column = view.indentation(position)
            while let last = scopes.last, column <= last.column { scopes.removeLast() }
            var keyword = position
            if view.symbol(keyword) == .at {
                first = first ?? position
                let end = lineEnd(from: position, before: view.count)
                decorators.formUnion(((position + 1)..<end).filter(view.isName).map(view.text))
                position = end
                continue
            }
            if view.symbol(keyword) == .async { keyword += 1 }
            if [.def, .class].contains(view.symbol(keyword)), view.isName(keyword + 1) {
                let name = view.text(keyword + 1)
                let isListed = scopes.isEmpty ? listed?.contains(name) ?? !name.hasPrefix("_") : !name.hasPrefix("_")
                let around = scopes.last
                let isPublic = isListed && around?.isPublic != false && around?.isFunction != true
                let scope = around?.scope ?? Scope()
                if isPublic { addPython(keyword, scope, decorators, documentedAt: first ?? position) }
                scopes.append(
                    PythonScope(
                        column: column, scope: scope.inside(name), isPublic: isPublic,
                        isFunction: view.symbol(keyword) == .def))
            }
            decorators = []
            first = nil
            position = view.skip(keyword, before: view.count)
        }
    }

    private mutating func addPython(_ keyword: Int, _ scope: Scope, _ decorators: Set<String>, documentedAt first: Int)
    {
        let isFunction = view.symbol(keyword) == .def
        // The setter of a property is documented by its getter, a signature of many by the last.
        guard decorators.isDisjoint(with: ["setter", "deleter", "overload"]) else { return }
        let list = keyword + 2
        let hasList = view.symbol(list) == .openParenthesis
        let behind = hasList ? view.skip(list, before: view.count) : list
        guard let colon = view.first([.colon], from: behind, before: min(view.count, behind + 60)) else { return }
        var parameters = hasList && isFunction ? pythonParameters(list) : []
        let isMethod = isFunction && !scope.container.isEmpty
        if isMethod, !decorators.contains("staticmethod"), !parameters.isEmpty { parameters.removeFirst() }
        let result = view.symbol(behind) == .arrow ? view.text((behind + 1)..<colon) : ""
        let isAsynchronous = view.symbol(keyword - 1) == .async
        var symbol = symbol(
            isFunction ? .function : .type, named: keyword + 1, scope, signature: keyword..<colon, documentedAt: first)
        symbol.documentation = view.kind(colon + 1) == .string ? DocComment.docstring(view.text(colon + 1)) : nil
        symbol.parameters = parameters
        symbol.result = result
        if isAsynchronous { symbol.traits.insert(.asynchronous) }
        if !decorators.isDisjoint(with: ["staticmethod", "classmethod"]) { symbol.traits.insert(.static) }
        if decorators.contains("override") { symbol.traits.insert(.inherited) }
        // A property is read, not called.
        if !decorators.isDisjoint(with: ["property", "cached_property"]) { symbol.kind = .value }
        found.append(symbol)
    }

    private func pythonParameters(_ list: Int) -> [PublicSymbol.Parameter] {
        // Behind a star a caller must write the names.
        var isNamed = false
        return view.parts(of: list, hasAngles: false).compactMap { part in
            let isStar = view.symbol(part.lowerBound) == .star
            defer { isNamed = isNamed || isStar }
            guard let name = part.first(where: view.isName) else { return nil }
            let value = view.first([.equals], from: name, before: part.upperBound) ?? part.upperBound
            let type = view.symbol(name + 1) == .colon && name + 2 <= value ? view.text((name + 2)..<value) : ""
            return PublicSymbol.Parameter(
                label: isNamed ? view.text(name) : nil, name: view.text(name), type: type,
                hasDefault: value < part.upperBound, isVariadic: isStar)
        }
    }

    /// The names in `__all__`, where it is a plain list.
    private func pythonExports() -> Set<String>? {
        for position in 0..<view.count where view.isName(position) && view.text(position) == "__all__" {
            guard view.symbol(position + 1) == .equals,
                [.openBracket, .openParenthesis].contains(view.symbol(position + 2))
            else { continue }
            let end = view.skip(position + 2, before: view.count)
            let names = ((position + 3)..<max(position + 3, end)).filter { view.kind($0) == .string }
            return Set(names.map { view.text($0).filter { $0 != "\"" && $0 != "'" } })
        }
        return nil
    }

    /// The line before ends with a backslash.
    private func isContinued(_ position: Int) -> Bool {
        let line = view.line(position)
        return line > 1 && view.file.lineBytes(line - 1).last == Ascii.backslash
    }
}
