/// A declaration that other code can use: what documentation and tests are measured by.
struct PublicSymbol: Sendable {
    enum Kind: String, Sendable {
        case type, function, initialiser, value
    }

    /// What a test skeleton must know of a function besides its parameters.
    struct Traits: OptionSet, Sendable {
        let rawValue: Int
        static let asynchronous = Traits(rawValue: 1)
        static let throwing = Traits(rawValue: 2)
        /// Belongs to the type, not to its values.
        static let `static` = Traits(rawValue: 4)
        static let generic = Traits(rawValue: 8)
        /// What it does is said, and mostly tested, elsewhere: an override, a requirement of a protocol.
        static let inherited = Traits(rawValue: 16)
        /// What a module exports without a name, or under another one.
        static let defaultExport = Traits(rawValue: 32)
        /// Changes the value that it is called on.
        static let mutating = Traits(rawValue: 64)
        /// Listed by a protocol, trait or interface, for others to carry out.
        static let requirement = Traits(rawValue: 128)
        /// Has a decorator or annotation by which a framework may call it.
        static let annotated = Traits(rawValue: 256)
        static let deprecated = Traits(rawValue: 512)
    }

    var kind: Kind
    var name: String
    /// The types around it, joined by points; empty at the top of a file.
    var container: String
    /// Where its name stands in the file, in bytes.
    var offset: Int
    /// The declaration without attributes and body, on one line.
    var signature: String
    var parameters: [Parameter] = []
    /// The type of the result as written; empty where none is.
    var result = ""
    var traits: Traits = []
    /// The text of its doc comment, without comment marks; nil where there is none, or nothing in it.
    var documentation: String?

    /// As people name it: `Parser.parse`.
    var qualifiedName: String { container.isEmpty ? name : "\(container).\(name)" }

    /// `struct A: B`, `class A(B)`, `class A extends B`
    var hasSupertype: Bool {
        kind == .type && [":", "(", " extends ", " implements "].contains(where: { signature.contains($0) })
    }

    struct Parameter: Sendable, Hashable {
        /// What the caller writes before the value, where the language has that.
        var label: String?
        /// What the body calls it; empty for a pattern.
        var name: String
        var type = ""
        var hasDefault = false
        /// Takes any number of values, or any names.
        var isVariadic = false
    }
}
