import AnalysisKit
import TextEncoding

extension TestDraft {
    private struct GoTest {
        var text: String
        /// The packages that its types name.
        var packages: Set<String>
        var comparesDeeply: Bool
    }

    /// A table of cases, as `go test` is mostly used. It belongs into the folder of its package.
    func go(_ symbols: [PublicSymbol], _ file: SourceFile) -> String? {
        let view = CodeView(file)
        guard let package = (0..<view.count).first(where: { view.symbol($0) == .package }) else { return nil }
        var names = Names()
        let tests = symbols.compactMap { goTest($0, &names) }.prefix(functions)
        guard !tests.isEmpty else { return nil }
        let needed = tests.reduce(into: Set<String>()) { $0.formUnion($1.packages) }
        let known = goImports(view)
        // A type whose package cannot be told would not compile.
        guard needed.allSatisfy({ known[$0] != nil }) else { return nil }
        var imports = Set(needed.compactMap { known[$0] })
        imports.insert("\"testing\"")
        if tests.contains(where: \.comparesDeeply) { imports.insert("\"reflect\"") }
        let name = file.path.split(separator: "/").last ?? ""
        return """
            package \(view.text(package + 1))

            import (
            \(imports.sorted(by: Self.importOrder).map { "\t\($0)" }.joined(separator: "\n"))
            )

            // Drafts for the exported functions of \(name) that no test names. Each waits for its cases.

            \(tests.map(\.text).joined(separator: "\n\n"))

            """
    }

    /// The import lines by the name that code uses for the package.
    private func goImports(_ view: CodeView) -> [String: String] {
        var known: [String: String] = [:]
        for position in 0..<view.count where view.symbol(position) == .import {
            let isList = view.symbol(position + 1) == .openParenthesis
            let end = isList ? view.skip(position + 1, before: view.count) : view.lineEnd(position)
            for place in (position + 1)..<max(position + 1, end) where view.kind(place) == .string {
                let path = view.text(place)
                let hasName = view.isName(place - 1) && view.symbol(place - 1) != .import && !view.newlineBefore(place)
                let name =
                    hasName ? view.text(place - 1) : String(path.filter { $0 != "\"" }.split(separator: "/").last ?? "")
                known[name] = hasName ? "\(name) \(path)" : path
            }
        }
        return known
    }

    private func goTest(_ symbol: PublicSymbol, _ names: inout Names) -> GoTest? {
        guard !symbol.traits.contains(.generic) else { return nil }
        let result = symbol.result.trimmed
        let isList = result.hasPrefix("(")
        let results =
            isList ? result.dropFirst().dropLast().split(separator: ",").map(\.trimmed) : result.isEmpty ? [] : [result]
        // Named results, functions and several values are left to people.
        guard results.count <= 2, results.allSatisfy({ !$0.contains(" ") && !$0.contains("(") }),
            let first = results.first, results.count == 1 || results[1] == "error"
        else { return nil }
        let canFail = results.last == "error"
        let value = first == "error" ? nil : first

        var fields: [(name: String, type: String)] = [("name", "string")]
        if !symbol.container.isEmpty { fields.append(("subject", "*\(symbol.container)")) }
        var arguments: [String] = []
        for (place, parameter) in symbol.parameters.enumerated() {
            let isTaken = ["", "_", "name", "subject", "want", "wantError", "type"].contains(parameter.name)
            let name = isTaken ? "argument\(place + 1)" : parameter.name
            fields.append((name, parameter.isVariadic ? "[]" + parameter.type.dropFirst(3).trimmed : parameter.type))
            arguments.append("test.\(name)\(parameter.isVariadic ? "..." : "")")
        }
        if let value { fields.append(("want", value)) }
        if canFail { fields.append(("wantError", "bool")) }
        let owner = symbol.container.isEmpty ? "" : "test.subject."
        let call = "\(owner)\(symbol.name)(\(arguments.joined(separator: ", ")))"
        let targets = [value == nil ? nil : "got", canFail ? "err" : nil].compactMap { $0 }.joined(separator: ", ")
        var lines = ["\(targets) := \(call)"]
        if canFail {
            lines += ["if (err != nil) != test.wantError {", "\tt.Fatalf(\"error: %v\", err)", "}"]
        }
        if value != nil {
            lines += [
                "if !reflect.DeepEqual(got, test.want) {", "\tt.Errorf(\"got %v, want %v\", got, test.want)", "}",
            ]
        }
        let title = names.take("Test" + (symbol.container.isEmpty ? symbol.name : "\(symbol.container)_\(symbol.name)"))
        let text = """
            func \(title)(t *testing.T) {
            \ttests := []struct {
            \(Self.columns(fields).map { "\t\t\($0)" }.joined(separator: "\n"))
            \t}{}
            \tif len(tests) == 0 {
            \t\tt.Skip("has no cases yet")
            \t}
            \tfor _, test := range tests {
            \t\tt.Run(test.name, func(t *testing.T) {
            \(lines.map { "\t\t\t\($0)" }.joined(separator: "\n"))
            \t\t})
            \t}
            }
            """
        let types = (symbol.parameters.map(\.type) + results).joined(separator: " ")
        return GoTest(text: text, packages: Self.packages(in: types), comparesDeeply: value != nil)
    }

    /// Names and types below each other, as gofmt puts them.
    private static func columns(_ fields: [(name: String, type: String)]) -> [String] {
        let width = fields.map(\.name.count).max() ?? 0
        return fields.map { $0.name + String(repeating: " ", count: width - $0.name.count + 1) + $0.type }
    }

    /// By path, whatever name stands before it.
    private static func importOrder(_ left: String, _ right: String) -> Bool {
        left.drop { $0 != "\"" } < right.drop { $0 != "\"" }
    }

    /// `time` in `map[string]time.Duration`.
    private static func packages(in types: String) -> Set<String> {
        let words = types.split { !($0.isLetter || $0.isNumber || $0 == "_" || $0 == ".") }
        return Set(
            words.compactMap { word in
                let plain = word.drop { $0 == "." }
                return plain.contains(".") ? plain.split(separator: ".").first.map(String.init) : nil
            })
    }
}
