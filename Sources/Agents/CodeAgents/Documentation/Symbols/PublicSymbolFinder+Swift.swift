import AnalysisKit

extension PublicSymbolFinder {
    private static let swiftModifiers: Set<String> = [
        "static", "final", "override", "mutating", "nonmutating", "lazy", "weak", "unowned", "dynamic", "optional",
        "required", "convenience", "indirect", "nonisolated", "distributed", "borrowing", "consuming", "prefix",
        "postfix", "infix", "isolated",
    ]

    /// Walks the declarations of a file or of a type's body. Bodies of functions are passed by.
    mutating func findSwift(in range: Range<Int>, _ scope: Scope) {
        var modifiers = Modifiers()
        var position = range.lowerBound
        while position < range.upperBound {
            // Behind a point stands a member, whatever its name.
            let isMember = view.symbol(position - 1) == .dot
            if !isMember, let next = takeSwiftModifier(at: position, &modifiers, before: range.upperBound) {
                position = next
                continue
            }
            position = isMember ? position + 1 : findSwiftDeclaration(at: position, modifiers, scope, range.upperBound)
            modifiers = Modifiers()
        }
    }

    private func takeSwiftModifier(at position: Int, _ modifiers: inout Modifiers, before end: Int) -> Int? {
        let next = position + 1
        guard view.isName(position) || view.symbol(position) == .at else { return nil }
        switch view.symbol(position) {
        case .at:
            modifiers.take(position)
            var behind = next + 1
            while view.symbol(behind) == .dot { behind += 2 }
            let hasArguments = view.symbol(behind) == .openParenthesis && !view.spaceBefore(behind)
            guard hasArguments else { return min(end, behind) }
            let close = view.skip(behind, before: end)
            // Nobody should begin to use it.
            let arguments = view.text(behind..<close)
            let isGone =
                arguments.contains("*") && (arguments.contains("deprecated") || arguments.contains("unavailable"))
            if isGone || arguments.contains("visibility: internal") { modifiers.take(position, word: "deprecated") }
            return close
        case .public:
            modifiers.take(position)
            modifiers.access = .open
            return next
        case .private, .internal, .package:
            modifiers.take(position)
            // `private(set)` says nothing of reading.
            if view.symbol(next) == .openParenthesis { return view.skip(next, before: end) }
            modifiers.access = .hidden
            return next
        case .class:
            guard [.func, .var, .let, .subscript].contains(view.symbol(next)) else { return nil }
            modifiers.take(position, word: "static")
            return next
        default:
            let word = view.text(position)
            guard view.isName(next) || view.symbol(next) == .openParenthesis || view.symbol(next) == .at else {
                return nil
            }
            if word == "open" || word == "fileprivate" {
                modifiers.take(position)
                if view.symbol(next) == .openParenthesis { return view.skip(next, before: end) }
                modifiers.access = word == "open" ? .open : .hidden
                return next
            }
            guard Self.swiftModifiers.contains(word) else { return nil }
            modifiers.take(position, word: word)
            return view.symbol(next) == .openParenthesis ? view.skip(next, before: end) : next
        }
    }

    /// Returns where to go on.
    private mutating func findSwiftDeclaration(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int
    ) -> Int {
        switch view.symbol(position) {
        case .import: return lineEnd(from: position, before: end)
        case .case:
            // Cases are explained by their type.
            var next = position + 1
            while next < end, !view.newlineBefore(next) || view.symbol(next - 1) == .comma {
                next = view.skip(next, before: end)
            }
            return next
        case .struct, .class, .enum, .actor, .protocol, .extension:
            guard view.isName(position + 1) else { return position + 1 }
            return findSwiftType(at: position, modifiers, scope, end)
        case .func, .`init`, .`subscript`: return findSwiftFunction(at: position, modifiers, scope, end)
        case .var, .let, .`typealias`:
            guard view.isName(position + 1) else { return position + 1 }
            return findSwiftValue(at: position, modifiers, scope, end)
        default: return view.skip(position, before: end)
        }
    }

    func isOpen(_ modifiers: Modifiers, in scope: Scope) -> Bool {
        guard !modifiers.words.contains("deprecated") else { return false }
        return modifiers.access == .open || (modifiers.access == .unstated && scope.isOpen)
    }

    private mutating func findSwiftType(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int
    ) -> Int {
        guard let body = view.first([.openBrace, .semicolon, .closeBrace], from: position + 1, before: end),
            view.symbol(body) == .openBrace, let close = view.partner(body), close < end
        else { return position + 1 }
        let isExtension = view.symbol(position) == .extension
        let isPublic = isOpen(modifiers, in: scope)
        let nameEnd = view.first([.colon, .where, .less], from: position + 1, before: body) ?? body
        if isPublic, !isExtension {
            found.append(
                symbol(
                    .type, named: position + 1, scope, signature: position..<body,
                    documentedAt: modifiers.first ?? position))
        }
        if (isPublic || isExtension) && modifiers.access != .hidden && scope.depth < Self.deepestScope {
            var inner = scope.inside(view.text((position + 1)..<nameEnd))
            inner.isOpen = isPublic && (isExtension || view.symbol(position) == .protocol)
            inner.isProtocol = view.symbol(position) == .protocol
            inner.isInherited = isExtension && view.symbol(nameEnd) == .colon
            findSwift(in: (body + 1)..<close, inner)
        }
        return close + 1
    }

    private mutating func findSwiftValue(
        at position: Int, _ modifiers: Modifiers, _ scope: Scope, _ end: Int
    ) -> Int {
        var next = position + 2
        while next < end {
            if [.openBrace, .equals, .closeBrace, .semicolon].contains(view.symbol(next)) { break }
            let before = view.symbol(next - 1)
            if view.newlineBefore(next), ![.colon, .ampersand, .comma, .arrow, .dot].contains(before) { break }
            next = view.skip(next, before: end)
        }
        if isOpen(modifiers, in: scope) {
            let isType = view.symbol(position) == .`typealias`
            var symbol = symbol(
                isType && scope.container.isEmpty ? .type : .value, named: position + 1, scope,
                signature: position..<(isType ? lineEnd(from: position, before: end) : next),
                documentedAt: modifiers.first ?? position)
            takeModifiers(modifiers, to: &symbol)
            found.append(symbol)
        }
        return view.symbol(next) == .openBrace ? view.skip(next, before: end) : next
    }

    /// The position of the first token on another line.
    func lineEnd(from position: Int, before end: Int) -> Int {
        var next = position
        while next < end, next == position || !view.newlineBefore(next) { next = view.skip(next, before: end) }
        return next
    }
}
