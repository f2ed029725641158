import AnalysisKit

extension TestDraft {
    /// For the project's framework, else Jest, to be saved beside the module. In TypeScript the tables take their types from the functions
    /// themselves.
    func script(_ symbols: [PublicSymbol], _ file: SourceFile, module: String) -> String? {
        let isTyped = file.language == .typescript
        let view = CodeView(file)
        let isModule = isTyped || (0..<view.count).contains { view.symbol($0) == .export }
        let framework = scriptFrameworks.framework(of: file)
        let usesAssert = framework == .mocha || framework == .nodeTest
        var named: Set<String> = []
        var standard: String?
        let tests = symbols.prefix(functions).map { symbol -> String in
            let owner = symbol.container.isEmpty ? nil : symbol.container
            let imported = owner ?? symbol.name
            let isDefault = symbol.traits.contains(.defaultExport) || isDefaultClass(owner, view)
            if isDefault { standard = imported } else { named.insert(imported) }
            let hasSubject = owner != nil && !symbol.traits.contains(.static)
            let callee = hasSubject ? "subject.\(symbol.name)" : symbol.qualifiedName
            let type = hasSubject ? "\(imported)['\(symbol.name)']" : "typeof \(symbol.qualifiedName)"
            let columns =
                (hasSubject ? ["subject: \(imported)"] : []) + [
                    "args: Parameters<\(type)>", "expected: Awaited<ReturnType<\(type)>>",
                ]
            let variables = (hasSubject ? ["subject"] : []) + ["args", "expected"]
            let table = isTyped ? "const cases: [\(columns.joined(separator: ", "))][] = [];" : "const cases = [];"
            let call = "await \(callee)(...args)"
            return """
                  \(usesAssert ? "it" : "test").skip('\(symbol.qualifiedName) has no cases yet', async () => {
                    \(table)
                    for (const [\(variables.joined(separator: ", "))] of cases) {
                      \(usesAssert ? "assert.deepStrictEqual(\(call), expected)" : "expect(\(call)).toEqual(expected)");
                    }
                  });
                """
        }
        guard !tests.isEmpty else { return nil }
        let list = named.isEmpty ? nil : "{ \(named.sorted().joined(separator: ", ")) }"
        let imports: String
        if isModule {
            imports =
                "import \([standard, list].compactMap { $0 }.joined(separator: ", ")) "
                + "from './\(module)\(isTyped ? "" : ".js")';"
        } else {
            imports = [standard, list].compactMap { $0 }.map { "const \($0) = require('./\(module)');" }.joined(
                separator: "\n")
        }
        var libraries: [(names: String, module: String)] = usesAssert ? [("assert", "node:assert")] : []
        if framework == .nodeTest { libraries.append(("{ describe, it }", "node:test")) }
        if framework == .vitest { libraries.append(("{ describe, expect, test }", "vitest")) }
        let preamble = libraries.map {
            isModule ? "import \($0.names) from '\($0.module)';\n" : "const \($0.names) = require('\($0.module)');\n"
        }
        return """
            // Drafts for the exported functions of \(module) that no test names. Each waits for its cases.
            \(preamble.joined())\(imports)

            describe('\(module)', () => {
            \(tests.joined(separator: "\n\n"))
            });

            """
    }

    /// `export default class Name`, or `module.exports = Name`.
    private func isDefaultClass(_ name: String?, _ view: CodeView) -> Bool {
        guard let name else { return false }
        return PublicSymbolFinder.symbols(in: view.file).contains {
            $0.kind == .type && $0.name == name && $0.traits.contains(.defaultExport)
        }
    }
}
