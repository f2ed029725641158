import AnalysisKit

extension ModuleReader {
    /// Modules are files, named by `import … from './path'`, `require('./path')` and `import('./path')`.
    func scriptModule(_ file: SourceFile, _ view: CodeView) -> SourceModule {
        let folder = Self.folder(file)
        let stem = Self.stem(file)
        var imports: [[String]] = []
        for position in 0..<view.count where view.kind(position) == .string {
            let before = view.symbol(position - 1)
            let isCall =
                before == .openParenthesis
                && (view.symbol(position - 2) == .import || view.text(position - 2) == "require")
            guard isCall || before == .from || before == .import, let path = view.text(position).unquoted else {
                continue
            }
            if let name = Self.resolve(path, from: folder) { imports.append(name) }
        }
        return SourceModule(name: stem == "index" ? folder : folder + [stem], imports: imports)
    }

    /// Nil for a package. `@/` is by custom the folder `src` around the file.
    private static func resolve(_ path: String, from folder: [String]) -> [String]? {
        var parts = folder
        var rest = path[...]
        if path.hasPrefix("@/") || path.hasPrefix("~/") {
            guard let source = folder.lastIndex(of: "src") else { return nil }
            parts = Array(folder[...source])
            rest = rest.dropFirst(2)
        } else if !path.hasPrefix(".") {
            return nil
        }
        for part in rest.split(separator: "/") where part != "." {
            if part != ".." { parts.append(String(part)) } else if parts.popLast() == nil { return nil }
        }
        if let last = parts.last, let (stem, _) = last.halves(at: ".") { parts[parts.count - 1] = stem }
        if parts.last == "index" { parts.removeLast() }
        return parts
    }

    /// Modules are folders, named by the path of their `go.mod` and their own.
    func goModule(_ file: SourceFile, _ view: CodeView) -> SourceModule? {
        let folder = Self.folder(file)
        guard
            let module = goModules.filter({ folder.starts(with: $0.folder) }).max(by: {
                $0.folder.count < $1.folder.count
            })
        else { return nil }
        var imports: [[String]] = []
        for position in 0..<view.count where view.symbol(position) == .import {
            let isList = view.symbol(position + 1) == .openParenthesis
            let end = isList ? view.skip(position + 1, before: view.count) : view.lineEnd(position)
            for part in (position + 1)..<max(position + 1, end) where view.kind(part) == .string {
                imports.append((view.text(part).unquoted ?? "").split(separator: "/").map(String.init))
            }
        }
        return SourceModule(name: module.path + folder.dropFirst(module.folder.count), imports: imports)
    }

    /// Modules are files below `src`, named by paths that begin with `crate`, `super`, `self` or another crate of the
    /// workspace.
    func rustModule(_ file: SourceFile, _ view: CodeView) -> SourceModule? {
        let folders = Self.folder(file)
        guard let source = folders.lastIndex(of: "src") else { return nil }
        let crate = source > 0 ? folders[source - 1].replacing("-", with: "_") : "crate"
        var name = [crate] + folders[(source + 1)...]
        let stem = Self.stem(file)
        if !["lib", "main", "mod"].contains(stem) { name.append(stem) }
        var imports: [[String]] = []
        for position in 0..<view.count
        where view.symbol(position + 1) == .pathSeparator && view.symbol(position - 1) != .pathSeparator {
            var path: [String]
            switch view.text(position) {
            case "crate": path = [crate]
            case "super": path = Array(name.dropLast())
            case "self": path = name
            default: path = [view.text(position)]
            }
            var next = position + 2
            while view.isName(next) {
                path.append(view.text(next))
                guard view.symbol(next + 1) == .pathSeparator else { break }
                next += 2
            }
            if view.symbol(next) == .openBrace {
                imports += view.parts(of: next).map { path + [view.text($0.lowerBound)] }
            } else {
                imports.append(path)
            }
        }
        return SourceModule(name: name, imports: imports)
    }

    /// Modules are packages.
    func javaModule(_ view: CodeView) -> SourceModule? {
        func path(_ position: Int) -> [String] {
            (position..<(view.first([.semicolon], from: position, before: view.count) ?? position)).filter(view.isName)
                .map(view.text)
        }
        guard let package = (0..<view.count).first(where: { view.symbol($0) == .package }) else { return nil }
        let imports = (package..<view.count).filter { view.symbol($0) == .import }.map { position in
            path(position + 1).filter { $0 != "static" }
        }
        return SourceModule(name: path(package + 1), imports: imports)
    }
}
