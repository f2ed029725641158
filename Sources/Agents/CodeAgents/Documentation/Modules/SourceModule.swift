import AnalysisKit
import TextEncoding

/// A file as a module system sees it: its name, and the names that it imports.
struct SourceModule: Sendable, Hashable {
    /// From the outside in: `["Raft"]`, `["app", "store", "orders"]`.
    var name: [String]
    /// As written, made absolute. Many name nothing in this project, or something inside a module.
    var imports: [[String]]
}

/// Reads modules from all files of one language.
struct ModuleReader {
    let language: Language
    let files: [SourceFile]
    /// Go: the folder of each `go.mod`, with the path that it declares.
    let goModules: [(folder: [String], path: [String])]
    /// Python: the folders with an `__init__.py`.
    private let packages: Set<[String]>

    static let languages: [Language] = [.swift, .python, .typescript, .javascript, .go, .rust, .java]

    init(language: Language, tree: [SourceFile]) {
        self.language = language
        files = tree.filter { $0.language == language && !$0.isTest && !$0.isGenerated }
        let manifests = language == .go ? tree.filter { $0.path.hasSuffix("go.mod") } : []
        goModules = manifests.compactMap { file -> (folder: [String], path: [String])? in
            guard let line = Manifest.lines(of: file).first(where: { $0.text.hasPrefix("module ") })?.text else {
                return nil
            }
            let path = line.dropFirst("module ".count).trimmed.split(separator: "/").map(String.init)
            return (folder: Self.folder(file), path: path)
        }
        packages = language != .python ? [] : Set(files.filter { $0.path.hasSuffix("__init__.py") }.map(Self.folder))
    }

    static func folder(_ file: SourceFile) -> [String] { file.path.split(separator: "/").dropLast().map(String.init) }

    /// Nil for a file that belongs to no module.
    func module(_ file: SourceFile) -> SourceModule? {
        let view = CodeView(file)
        switch language {
        case .swift: return swiftModule(file, view)
        case .python: return pythonModule(file, view)
        case .javascript, .typescript: return scriptModule(file, view)
        case .go: return goModule(file, view)
        case .rust: return rustModule(file, view)
        case .java: return javaModule(view)
        default: return nil
        }
    }

    private func swiftModule(_ file: SourceFile, _ view: CodeView) -> SourceModule? {
        let folders = Self.folder(file)
        guard let sources = folders.lastIndex(of: "Sources"), sources + 1 < folders.count else { return nil }
        var imports: [[String]] = []
        for position in 0..<view.count where view.symbol(position) == .import {
            // `import struct Module.Type`
            let kinds: [Symbol] = [.struct, .class, .enum, .protocol, .func, .var, .let, .`typealias`]
            imports.append([view.text(position + (kinds.contains(view.symbol(position + 1)) ? 2 : 1))])
        }
        return SourceModule(name: [folders[sources + 1]], imports: imports)
    }

    private func pythonModule(_ file: SourceFile, _ view: CodeView) -> SourceModule {
        var folder = Self.folder(file)
        var name: [String] = []
        while packages.contains(folder), let last = folder.popLast() { name.insert(last, at: 0) }
        let package = name
        let stem = Self.stem(file)
        if stem != "__init__" { name.append(stem) }
        var imports: [[String]] = []
        for position in 0..<view.count where view.newlineBefore(position) {
            if view.symbol(position) == .import {
                let end = view.lineEnd(position)
                imports += names(view, (position + 1)..<end)
            } else if view.symbol(position) == .from {
                imports += pythonFrom(view, position, package: package)
            }
        }
        return SourceModule(name: name, imports: imports)
    }

    /// `from ..package import a, b`: each may be a module of the package.
    private func pythonFrom(_ view: CodeView, _ position: Int, package: [String]) -> [[String]] {
        var next = position + 1
        var dots = 0
        while [.dot, .ellipsis].contains(view.symbol(next)) {
            dots += view.symbol(next) == .dot ? 1 : 3
            next += 1
        }
        var base = dots == 0 ? [] : Array(package.dropLast(dots - 1))
        while view.isName(next), view.symbol(next) != .import {
            base.append(view.text(next))
            next += view.symbol(next + 1) == .dot ? 2 : 1
        }
        guard view.symbol(next) == .import else { return [] }
        let isList = view.symbol(next + 1) == .openParenthesis
        let end = isList ? view.skip(next + 1, before: view.count) : view.lineEnd(next)
        return names(view, (next + 1)..<max(next + 1, end)).map { base + $0 }
    }

    /// Names with points between them, separated by commas; what stands behind `as` is no name of a module.
    private func names(_ view: CodeView, _ range: Range<Int>) -> [[String]] {
        var names: [[String]] = []
        var name: [String] = []
        var isAlias = false
        for position in range {
            if view.symbol(position) == .comma {
                if !name.isEmpty { names.append(name) }
                name = []
                isAlias = false
            } else if view.symbol(position) == .as {
                isAlias = true
            } else if view.isName(position), !isAlias {
                name.append(view.text(position))
            }
        }
        return name.isEmpty ? names : names + [name]
    }

    static func stem(_ file: SourceFile) -> String {
        let name = file.path.split(separator: "/").last.map(String.init) ?? ""
        return name.halves(at: ".")?.0 ?? name
    }
}

extension CodeView {
    /// The position of the first token on another line.
    func lineEnd(_ position: Int) -> Int {
        var next = position + 1
        while next < count, !newlineBefore(next) { next += 1 }
        return next
    }
}
