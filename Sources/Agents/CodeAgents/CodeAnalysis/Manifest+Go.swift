import AnalysisKit

extension Manifest {
    /// The `require` directives of `go.mod`, with its `replace` directives applied.
    static func goModule(_ file: SourceFile) -> [Dependency] {
        var required: [Dependency] = []
        /// By module, or by module and version. Nil stands for a local directory.
        var replacements: [[Substring]: Dependency?] = [:]
        var block: Substring?
        for line in lines(of: file) {
            let text = line.text.firstRange(of: "//").map { line.text[..<$0.lowerBound] } ?? line.text[...]
            var words = text.split { $0 == " " || $0 == "\t" || $0 == "\"" }
            guard !words.isEmpty else { continue }
            if words.last == "(" || words == [")"] {
                block = words.last == "(" ? words.first : nil
                continue
            }
            let directive = block ?? words.removeFirst()
            func module(_ words: ArraySlice<Substring>) -> Dependency? {
                guard words.count == 2, let name = words.first, let version = words.last else { return nil }
                return Dependency(
                    ecosystem: .go, name: String(name), requirement: String(version), pin: .exact, line: line.number)
            }
            if directive == "require", let dependency = module(words[...]) {
                required.append(dependency)
            } else if directive == "replace", let arrow = words.firstIndex(of: "=>") {
                replacements[Array(words[..<arrow])] = .some(module(words[(arrow + 1)...]))
            }
        }
        return required.compactMap { dependency -> Dependency? in
            let name = dependency.name[...]
            guard let replacement = replacements[[name, dependency.requirement[...]]] ?? replacements[[name]] else {
                return dependency
            }
            return replacement
        }
    }
}
