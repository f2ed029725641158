import AnalysisKit

/// A function that only its own file calls, with those calls.
struct PrivateFunction {
    /// Bounds on the work for one file.
    private static let mostCalls = 8
    private static let longestFile = 50_000

    private let view: CodeView
    private let parameters: [Range<Int>]
    private var calls: [[Range<Int>]] = []

    /// Nil unless the function that starts at a token is private, and every other use of its name is a call.
    init?(at start: Int, in view: CodeView) {
        guard view.count <= Self.longestFile,
            let open = view.first([.openParenthesis], from: start, before: min(view.count, start + 20)),
            view.isName(open - 1), Self.isPrivate(open - 1, from: start, in: view)
        else { return nil }
        self.view = view
        let all = view.parts(of: open, hasAngles: true)
        parameters = all.filter { !["self", "cls"].contains(view.text($0.lowerBound)) }
        let name = view.bytes(open - 1)
        for position in 0..<view.count where position != open - 1 && view.isName(position) {
            guard view.bytes(position).elementsEqual(name) else { continue }
            guard view.symbol(position + 1) == .openParenthesis, calls.count < Self.mostCalls else { return nil }
            calls.append(view.parts(of: position + 1, hasAngles: false))
        }
        if calls.isEmpty { return nil }
    }

    /// What each call passes for a parameter; nil if that is not known for one of them.
    func arguments(for parameter: String) -> [Range<Int>]? {
        guard let place = parameters.firstIndex(where: { $0.contains { view.text($0) == parameter } }),
            !parameters[...place].contains(where: { !view.isName($0.lowerBound) })
        else { return nil }
        let arguments = calls.compactMap { call -> Range<Int>? in
            let isNamed = { (part: Range<Int>) in view.symbol(part.lowerBound + 1) == .equals }
            if let named = call.first(where: { isNamed($0) && view.text($0.lowerBound) == parameter }) {
                return named.dropFirst(2)
            }
            let isSpread = call.contains { view.text($0.lowerBound).allSatisfy("*.".contains) }
            return place < call.count && !isNamed(call[place]) && !isSpread ? call[place] : nil
        }
        return arguments.count == calls.count ? arguments : nil
    }

    private static func isPrivate(_ name: Int, from start: Int, in view: CodeView) -> Bool {
        let modifiers = (start..<name).map(view.text)
        switch view.file.language {
        case .python: return view.text(name).hasPrefix("_") && !view.text(name).hasSuffix("__")
        case .c, .cpp: return modifiers.contains("static")
        case .javascript, .typescript:
            // Without `export`, a module can only give a function away by its name.
            return modifiers.contains("private") || modifiers.contains("function") && !modifiers.contains("export")
        default: return modifiers.contains("private")
        }
    }
}
