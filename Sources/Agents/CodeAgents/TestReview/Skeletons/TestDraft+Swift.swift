import AnalysisKit
import TextEncoding

extension TestDraft {
    private static let keywords: Set<String> = [
        "in", "is", "as", "for", "where", "default", "case", "switch", "if", "else", "while", "repeat", "return",
        "self", "func",
        "var", "let", "class", "struct", "enum", "protocol", "extension", "import", "operator", "init", "subscript",
        "throw",
        "do", "try", "catch", "guard", "defer", "any", "some", "true", "false", "nil", "static", "internal", "public",
        "private",
    ]
    /// Types whose values can be compared, whatever else a project declares.
    private static let comparable: Set<String> = [
        "Bool", "Int", "String", "Double", "Float", "UInt8", "UInt64", "Int64", "Character",
    ]

    /// Nil where no function can be called without knowing more.
    func swift(_ symbols: [PublicSymbol], _ file: SourceFile, module: String) -> String? {
        let types = PublicSymbolFinder.symbols(in: file).filter { $0.kind == .type }
        var names = Names()
        let tests = symbols.compactMap { swiftTest($0, types, &names) }.prefix(functions)
        guard !tests.isEmpty else { return nil }
        let view = CodeView(file)
        let imported = (0..<view.count).filter { view.symbol($0) == .import && view.isName($0 + 1) }.map {
            view.text($0 + 1)
        }
        let imports = Set(imported + ["Testing"]).subtracting([
            module, "struct", "class", "enum", "protocol", "func", "typealias",
        ])
        let stem = file.path.split(separator: "/").last?.split(separator: ".").first.map(String.init) ?? module
        let suite = stem.filter { $0.isLetter || $0.isNumber || $0 == "_" }
        return """
            \(imports.sorted().map { "import \($0)" }.joined(separator: "\n"))

            @testable import \(module)

            /// Drafts for the public functions of \(stem).swift that no test names. Each waits for its cases.
            @Suite("\(stem)")
            struct \(suite)Tests {
            \(tests.joined(separator: "\n\n"))
            }

            """
    }

    private func swiftTest(_ symbol: PublicSymbol, _ types: [PublicSymbol], _ names: inout Names) -> String? {
        let container = types.first { $0.qualifiedName == symbol.container }
        let isMember = !symbol.container.isEmpty
        // The values of a generic type, and of one that is declared elsewhere, need a person.
        if isMember, container.map({ $0.signature.contains("<") || $0.signature.hasPrefix("protocol") }) ?? true {
            return nil
        }
        let needed = symbol.parameters.filter { !$0.hasDefault }
        let isPlain = (needed.map(\.type) + [symbol.result]).allSatisfy { type in
            !["@", "inout ", "some ", "borrowing ", "consuming ", "sending ", "isolated ", "...", "Self", "~", "each "]
                .contains { type.contains($0) }
        }
        guard isPlain, !symbol.traits.contains(.generic) else { return nil }
        func qualified(_ type: String) -> String { Self.qualified(type, in: symbol.container, types) }
        let hasSubject = isMember && !symbol.traits.contains(.static)
        let returns = !["", "Void", "()"].contains(symbol.result)
        guard returns || hasSubject else { return nil }

        var inputs: [(name: String, type: String)] = hasSubject ? [("subject", symbol.container)] : []
        var arguments: [String] = []
        for (place, parameter) in needed.enumerated() {
            let isTaken =
                parameter.name.isEmpty || Self.keywords.contains(parameter.name)
                || ["subject", "expected", "result"].contains(parameter.name)
            let name = isTaken ? "argument\(place + 1)" : parameter.name
            inputs.append((name, qualified(parameter.type)))
            arguments.append(parameter.label.map { "\($0): \(name)" } ?? name)
        }
        let result = returns ? qualified(symbol.result) : symbol.container
        let isCompared = returns && Self.comparable.contains(result.filter { !"[]?".contains($0) })
        inputs.append(isCompared ? ("expected", result) : ("isExpected", "(\(result)) -> Bool"))

        let effects =
            (symbol.traits.contains(.throwing) ? "try " : "") + (symbol.traits.contains(.asynchronous) ? "await " : "")
        let marks =
            (symbol.traits.contains(.asynchronous) ? " async" : "")
            + (symbol.traits.contains(.throwing) ? " throws" : "")
        let owner = hasSubject ? "subject." : isMember ? "\(symbol.container)." : ""
        let call = "\(effects)\(owner)\(symbol.name)(\(arguments.joined(separator: ", ")))"
        let checked = returns ? "result" : "subject"
        let label = symbol.parameters.map { "\($0.label ?? "_"):" }.joined()
        let isMutating = symbol.traits.contains(.mutating)
        // A tuple of one has no labels.
        let rows = inputs.count == 1 ? inputs[0].type : inputs.map { "\($0.name): \($0.type)" }.joined(separator: ", ")
        let lines =
            [isMutating ? "var subject = subject" : nil, returns ? "let result = \(call)" : call]
            .compactMap { $0 } + [isCompared ? "#expect(\(checked) == expected)" : "#expect(isExpected(\(checked)))"]
        return """
                @Test("\(symbol.qualifiedName)(\(label))", .disabled("has no cases yet"))
                func \(names.take(Self.joined(symbol)))()\(marks) {
                    let cases: [(\(rows))] = []
                    for (\(inputs.map(\.name).joined(separator: ", "))) in cases {
            \(lines.map { "            \($0)" }.joined(separator: "\n"))
                    }
                }
            """
    }

    /// Types that are declared inside of the function's own are called by their full names outside of it.
    private static func qualified(_ type: String, in container: String, _ types: [PublicSymbol]) -> String {
        var text = ""
        var word = ""
        func named(_ word: String) -> String {
            var scope = container
            while !scope.isEmpty, !text.hasSuffix(".") {
                if types.contains(where: { $0.container == scope && $0.name == word }) { return "\(scope).\(word)" }
                scope = scope.split(separator: ".").dropLast().joined(separator: ".")
            }
            return word
        }
        for character in type + " " {
            if character.isLetter || character.isNumber || character == "_" {
                word.append(character)
            } else {
                text += word.isEmpty ? "" : named(word)
                word = ""
                text.append(character)
            }
        }
        return text.trimmed
    }
}
