import AnalysisKit

extension PublicSymbolFinder {
    /// The methods of a class that is exported, but for private and protected ones and the constructor.
    mutating func findScriptMembers(of body: Int, in scope: Scope) {
        guard let end = view.partner(body) else { return }
        var modifiers = Modifiers()
        var position = body + 1
        while position < end {
            let next = position + 1
            // `get(…)` is a method called get.
            let isModifier = view.isName(next) || [.hash, .openBracket, .star].contains(view.symbol(next))
            switch view.text(position) {
            case "@":
                modifiers.take(position)
                position = next + 1
                if view.symbol(position) == .openParenthesis { position = view.skip(position, before: end) }
                continue
            case "private" where isModifier, "protected" where isModifier, "#":
                modifiers.take(position)
                modifiers.access = .hidden
                position = next
                continue
            case "public" where isModifier, "static" where isModifier, "async" where isModifier, "get" where isModifier,
                "set" where isModifier, "override" where isModifier, "abstract" where isModifier,
                "readonly" where isModifier:
                modifiers.take(position, word: view.text(position))
                position = next
                continue
            default: break
            }
            position = findScriptMember(at: position, modifiers, scope, before: end)
            modifiers = Modifiers()
        }
    }

    private mutating func findScriptMember(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, before end: Int
    ) -> Int {
        let list = view.skipAngles(position + 1, before: end)
        // A call in the value of a property has no body behind it.
        guard view.isName(position), view.symbol(position) != .function, view.symbol(position - 1) != .dot,
            view.symbol(list) == .openParenthesis,
            let body = scriptMethodBody(after: list, before: end)
        else { return view.skip(position, before: end) }
        let name = view.text(position)
        let isAccessor = !modifiers.words.isDisjoint(with: ["get", "set"])
        if modifiers.access != .hidden, !name.hasPrefix("_"), name != "constructor", !isAccessor {
            addScriptFunction(named: position, from: position, modifiers, list: position + 1, in: scope)
        }
        return view.skip(body, before: end)
    }

    private func scriptMethodBody(after list: Int, before end: Int) -> Int? {
        let behind = view.skip(list, before: end)
        if view.symbol(behind) == .openBrace { return behind }
        guard view.symbol(behind) == .colon else { return nil }
        var next = behind + 1
        while next < end {
            let isType = [.colon, .bar, .ampersand].contains(view.symbol(next - 1))
            switch view.symbol(next) {
            case .openBrace where !isType: return next
            case .semicolon, .equals, .closeBrace: return nil
            default: next = view.skip(next, before: end)
            }
        }
        return nil
    }
}
