import AnalysisKit

extension TestDraft {
    /// A table without rows makes pytest skip the test and say so.
    func python(_ symbols: [PublicSymbol], _ file: SourceFile) -> String? {
        guard var module = pythonModules.module(file)?.name, !module.isEmpty else { return nil }
        if module.count == 1 {
            // Without packages modules are found from the top of the project, or from `src`.
            let folders = ModuleReader.folder(file)
            module = (folders.lastIndex(of: "src").map { Array(folders[($0 + 1)...]) } ?? folders) + module
        }
        guard module.allSatisfy({ $0.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" } }) else { return nil }
        var names = Names()
        var needed: Set<String> = []
        var isAsynchronous = false
        let tests = symbols.prefix(functions).map { symbol -> String in
            let owner = symbol.container.split(separator: ".").first.map(String.init)
            needed.insert(owner ?? symbol.name)
            let hasSubject = owner != nil && !symbol.traits.contains(.static)
            let parameters = symbol.parameters.filter { !$0.hasDefault && !$0.isVariadic }
            var inputs = hasSubject ? ["subject"] : []
            let arguments = parameters.map { parameter -> String in
                let name =
                    ["subject", "expected", "request"].contains(parameter.name)
                    ? "\(parameter.name)_value" : parameter.name
                inputs.append(name)
                return parameter.label.map { "\($0)=\(name)" } ?? name
            }
            inputs.append("expected")
            let callee = hasSubject ? "subject.\(symbol.name)" : symbol.qualifiedName
            var call = "\(callee)(\(arguments.joined(separator: ", ")))"
            if symbol.traits.contains(.asynchronous) {
                call = "asyncio.run(\(call))"
                isAsynchronous = true
            }
            let name = names.take("test_\(Self.underscored(symbol.qualifiedName))")
            return """
                @pytest.mark.parametrize("\(inputs.joined(separator: ", "))", [])
                def \(name)(\(inputs.joined(separator: ", "))):
                    assert \(call) == expected
                """
        }
        guard !tests.isEmpty else { return nil }
        let path = module.joined(separator: ".")
        return """
            \"\"\"Drafts for the public functions of \(path) that no test names. Each waits for its cases.\"\"\"
            \(isAsynchronous ? "import asyncio\n\n" : "")import pytest

            from \(path) import \(needed.sorted().joined(separator: ", "))


            \(tests.joined(separator: "\n\n\n"))

            """
    }
}
