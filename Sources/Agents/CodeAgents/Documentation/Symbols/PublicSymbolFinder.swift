import AnalysisKit

/// Finds the public declarations of a file from its tokens, each language by its own idea of public: `public` and
/// `open` (Swift), no underscore and `__all__` (Python), `export` (JavaScript, TypeScript), a capital letter (Go),
/// `pub` (Rust), `public` (Java). It does not parse: what a macro or a preprocessor would produce is not seen.
struct PublicSymbolFinder {
    let view: CodeView
    var found: [PublicSymbol] = []

    /// Types inside types; deeper ones are not looked into.
    static let deepestScope = 16

    /// Annotations that do not hand a declaration to a framework.
    private static let plainAnnotations: Set<String> = [
        "staticmethod", "classmethod", "dataclass", "dataclasses", "contextmanager", "abstractmethod",
        "SuppressWarnings",
        "SafeVarargs", "Nullable", "NonNull", "NotNull",
    ]

    /// The modifiers and attributes before a declaration, gathered on the way to its keyword.
    struct Modifiers {
        enum Access { case unstated, open, hidden }

        /// The position where the declaration begins; its doc comment stands before that.
        var first: Int?
        var access = Access.unstated
        var words: Set<String> = []

        mutating func take(_ position: Int, word: String? = nil) {
            if first == nil { first = position }
            if let word { words.insert(word) }
        }
    }

    /// The type around a declaration.
    struct Scope {
        var container = ""
        var depth = 0
        /// Members are public where they do not say otherwise.
        var isOpen = false
        /// Members are what this type asks of others.
        var isProtocol = false
        /// Members are what somebody else asks for.
        var isInherited = false

        func inside(_ name: String) -> Scope {
            Scope(container: container.isEmpty ? name : "\(container).\(name)", depth: depth + 1)
        }
    }

    static func covers(_ language: Language) -> Bool {
        switch language {
        case .swift, .python, .javascript, .typescript, .go, .rust, .java: true
        case .c, .cpp, .objectiveC, .csharp, .kotlin, .scala, .dart, .ruby, .php, .perl, .lua, .r, .elixir, .haskell,
            .shell, .sql, .html, .css, .xml, .json, .yaml, .toml, .ini, .protobuf, .terraform, .dockerfile, .makefile,
            .cmake, .markdown, .text, .unrecognised:
            false
        }
    }

    /// In the order of the file; nothing for tests and for what a program has written.
    static func symbols(in file: SourceFile) -> [PublicSymbol] {
        guard covers(file.language), !file.isTest, !file.isGenerated else { return [] }
        var finder = PublicSymbolFinder(view: CodeView(file))
        let all = 0..<finder.view.count
        switch file.language {
        case .swift: finder.findSwift(in: all, Scope())
        case .python: finder.findPython()
        case .javascript, .typescript: finder.findScript()
        case .go: finder.findGo()
        case .rust: finder.findRust(in: all, Scope())
        case .java: finder.findJava(in: all, Scope())
        default: break
        }
        // An underscore says that nobody else should use it, whatever the language allows.
        return finder.found.filter { !$0.name.hasPrefix("_") }
    }

    /// The doc comment before the first token of a declaration.
    func documentation(before position: Int) -> String? {
        guard position < view.count else { return nil }
        return DocComment.before(view.tokens[position].start, in: view.file)
    }

    /// A declaration with its text and documentation; the rest is its language's business.
    func symbol(
        _ kind: PublicSymbol.Kind, named name: Int, _ scope: Scope, signature: Range<Int>, documentedAt first: Int
    ) -> PublicSymbol {
        var traits: PublicSymbol.Traits = scope.isInherited ? .inherited : []
        if scope.isProtocol { traits.insert(.requirement) }
        let modifiers = (first..<max(first, signature.lowerBound)).prefix(200)
        let annotations = modifiers.filter { view.symbol($0) == .at }.map { view.text($0 + 1) }
        if view.file.language != .swift, !Self.plainAnnotations.isSuperset(of: annotations) {
            traits.insert(.annotated)
        }
        let documentation = documentation(before: first)
        if modifiers.contains(where: { view.text($0).lowercased() == "deprecated" })
            || ["@deprecated", "Deprecated:"].contains(where: { documentation?.contains($0) == true })
        {
            traits.insert(.deprecated)
        }
        return PublicSymbol(
            kind: kind, name: view.text(name), container: scope.container, offset: view.tokens[name].start,
            signature: view.text(signature), traits: traits,
            documentation: documentation)
    }
}
