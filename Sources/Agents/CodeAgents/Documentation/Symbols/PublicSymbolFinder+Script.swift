import AnalysisKit

extension PublicSymbolFinder {
    /// What JavaScript and TypeScript modules export: where it is declared, in a list of names, or by assignment to
    /// `exports`.
    mutating func findScript() {
        let exported = scriptExports()
        var modifiers = Modifiers()
        var position = 0
        while position < view.count {
            switch view.symbol(position) {
            case .export:
                modifiers.take(position)
                modifiers.access = .open
                position += 1
                continue
            case .default where modifiers.access == .open:
                modifiers.take(position, word: "default")
                position += 1
                continue
            case .async where view.symbol(position + 1) == .function:
                modifiers.take(position, word: "async")
                position += 1
                continue
            case .const where view.symbol(position + 1) == .enum:
                modifiers.take(position)
                position += 1
                continue
            case .at where view.isName(position + 1):
                modifiers.take(position)
                position += 2
                while view.symbol(position) == .dot { position += 2 }
                if view.symbol(position) == .openParenthesis { position = view.skip(position, before: view.count) }
                continue
            default:
                if ["abstract", "declare"].contains(view.text(position)), view.isName(position + 1) {
                    modifiers.take(position)
                    position += 1
                    continue
                }
            }
            position = findScriptDeclaration(at: position, modifiers, exported)
            modifiers = Modifiers()
        }
    }

    private mutating func findScriptDeclaration(
        at position: Int, _ modifiers: Modifiers, _ exported: [String: Bool]
    ) -> Int {
        let end = view.count
        /// Nil for what stays in the module.
        func exportModifiers(_ name: Int) -> Modifiers? {
            guard modifiers.access != .open else { return modifiers }
            guard let isDefault = exported[view.text(name)] else { return nil }
            var modifiers = modifiers
            if isDefault { modifiers.words.insert("default") }
            return modifiers
        }
        switch view.symbol(position) {
        case .function:
            let name = view.symbol(position + 1) == .star ? position + 2 : position + 1
            guard view.isName(name) else { return view.skip(position, before: end) }
            if let modifiers = exportModifiers(name) {
                addScriptFunction(named: name, from: position, modifiers, list: name + 1)
            }
            return name + 1
        case .class where view.isName(position + 1):
            guard let body = view.first([.openBrace], from: position + 2, before: min(end, position + 60)) else {
                break
            }
            if let modifiers = exportModifiers(position + 1) {
                addScriptType(at: position, until: body, modifiers)
                findScriptMembers(of: body, in: Scope().inside(view.text(position + 1)))
            }
            return view.skip(body, before: end)
        case .interface, .enum, .type, .namespace:
            // `type` may be a name.
            guard view.isName(position + 1),
                view.isName(position + 2) || [.openBrace, .equals, .less].contains(view.symbol(position + 2)),
                let modifiers = exportModifiers(position + 1)
            else { break }
            addScriptType(at: position, until: position + 2, modifiers)
            return position + 2
        case .const, .let, .var:
            guard view.isName(position + 1), let modifiers = exportModifiers(position + 1) else { break }
            addScriptValue(named: position + 1, from: position, modifiers)
            return position + 2
        default:
            // `exports.name = …` and `module.exports.name = …`
            let name = position + 2
            if view.text(position) == "exports", view.symbol(position + 1) == .dot,
                view.symbol(position + 3) == .equals,
                view.isName(name)
            {
                var modifiers = modifiers
                modifiers.take(view.symbol(position - 1) == .dot ? position - 2 : position)
                addScriptValue(named: name, from: name, modifiers)
                return position + 4
            }
        }
        return view.skip(position, before: end)
    }

    /// The names in `export { … }`, `export default …` and `module.exports = …`; true for the one that stands for the
    /// whole module.
    private func scriptExports() -> [String: Bool] {
        var names: [String: Bool] = [:]
        for position in 0..<view.count {
            var list = position + 1
            if view.symbol(position) == .export {
                if view.symbol(list) == .default, view.isName(list + 1), view.symbol(list + 2) != .openParenthesis {
                    names[view.text(list + 1)] = true
                }
            } else {
                guard view.isName(position), view.symbol(position + 1) == .equals, view.symbol(position - 1) == .dot,
                    view.text(position) == "exports"
                else { continue }
                list = position + 2
                if view.isName(list) { names[view.text(list)] = true }
            }
            guard view.symbol(list) == .openBrace else { continue }
            for part in view.parts(of: list) where view.isName(part.lowerBound) {
                names[view.text(part.lowerBound)] = false
            }
        }
        return names
    }
}
