import AgentRuntime
import AnalysisKit

/// Writes drafts of tests: the calls, with names and types from the signatures, and a table for the cases that only a
/// person can know. A draft is valid code, and is skipped, not passed, as long as its table is empty.
struct TestDraft {
    let pythonModules: ModuleReader
    let scriptFrameworks: ScriptFrameworks
    /// In one file.
    let functions: Int
    private let swiftModules: SwiftModules

    init(tree: [SourceFile], functions: Int) {
        pythonModules = ModuleReader(language: .python, tree: tree)
        scriptFrameworks = ScriptFrameworks(tree)
        self.functions = functions
        swiftModules = SwiftModules(tree: tree)
    }

    /// Why there is no draft for a file, in words that follow "files".
    enum Obstacle: String, Error, CaseIterable {
        case language = "in languages for which none are written"
        case module = "whose module cannot be determined"
        case functions = "whose functions need values that cannot be generated"
        case name = "with the name of another one"
        case room = "that do not fit in the result"
    }

    /// - Throws: `language`, `module` or `functions`.
    func draft(for symbols: [PublicSymbol], in file: SourceFile) throws(Obstacle) -> Artifact {
        let name = file.path.split(separator: "/").last.map(String.init) ?? ""
        let stem = name.lastIndex(of: ".").map { String(name[..<$0]) } ?? name
        switch file.language {
        case .swift:
            guard let module = swiftModules.name(of: file) else { throw .module }
            guard let text = swift(symbols, file, module: module) else { throw .functions }
            return Artifact("\(stem)Tests.swift", mediaType: "text/x-swift", content: text)
        case .python:
            guard let text = python(symbols, file) else { throw .module }
            return Artifact("test_\(stem).py", mediaType: "text/x-python", content: text)
        case .javascript, .typescript:
            let ending = name.dropFirst(stem.count)
            let mediaType = file.language == .typescript ? "text/typescript" : "text/javascript"
            guard let text = script(symbols, file, module: stem) else { throw .functions }
            return Artifact("\(stem).test\(ending)", mediaType: mediaType, content: text)
        case .go:
            guard let text = go(symbols, file) else { throw .functions }
            return Artifact("\(stem)_test.go", mediaType: "text/x-go", content: text)
        default: throw .language
        }
    }

    /// Names that differ from each other: overloads get a number.
    struct Names {
        private var counts: [String: Int] = [:]

        mutating func take(_ name: String) -> String {
            counts[name, default: 0] += 1
            let count = counts[name, default: 1]
            return count == 1 ? name : "\(name)\(count)"
        }
    }

    /// `parse` of `TokenReader` as `tokenReaderParse`; a function without a type as `callsParse`, for a method of its
    /// own name would hide it.
    static func joined(_ symbol: PublicSymbol) -> String {
        guard !symbol.container.isEmpty else { return "calls\(symbol.name.capitalisedFirst)" }
        let type = symbol.container.split(separator: ".").joined()
        // `HTTPClient` as `httpClient`.
        let capitals = type.prefix { $0.isUppercase }.count
        let head = capitals > 1 && capitals < type.count ? capitals - 1 : max(1, capitals)
        return type.prefix(head).lowercased() + type.dropFirst(head) + symbol.name.capitalisedFirst
    }

    /// `TokenReader` as `token_reader`.
    static func underscored(_ name: String) -> String {
        var text = ""
        for character in name {
            if character.isUppercase, let last = text.last, last != "_", !last.isUppercase { text += "_" }
            text += character == "." ? "_" : character.lowercased()
        }
        return text
    }
}
