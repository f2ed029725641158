import AnalysisKit

/// To which module the Swift files of a project belong.
struct SwiftModules {
    /// What package manifests and Xcode projects say.
    private var declared: [(folder: [String], name: String)] = []

    /// - Parameter tree: all files that were read.
    init(tree: [SourceFile]) {
        for file in tree {
            let parts = file.path.split(separator: "/").map(String.init)
            if parts.last == "Package.swift" {
                declared += Self.targets(in: file)
            } else if parts.last == "project.pbxproj", let project = parts.dropLast().last,
                project.hasSuffix(".xcodeproj")
            {
                // Xcode puts a target's files into a folder of its name beside the project.
                let name = String(project.dropLast(".xcodeproj".count))
                declared.append((folder: Array(parts.dropLast(2)) + [name], name: name))
            }
        }
    }

    /// Nil where neither a declaration nor the folders tell.
    func name(of file: SourceFile) -> String? {
        let folders = ModuleReader.folder(file)
        let nearest = declared.filter { folders.starts(with: $0.folder) }.max { $0.folder.count < $1.folder.count }
        if let nearest { return Self.identifier(nearest.name) }
        guard let sources = folders.lastIndex(of: "Sources"), sources + 1 < folders.count else { return nil }
        return Self.identifier(folders[sources + 1])
    }

    /// The targets that have a `path`; the others lie in `Sources`, by their names.
    private static func targets(in manifest: SourceFile) -> [(folder: [String], name: String)] {
        let view = CodeView(manifest)
        func string(_ label: String, _ range: Range<Int>) -> String? {
            range.first { view.text($0) == label && view.symbol($0 + 1) == .colon }.flatMap {
                view.text($0 + 2).unquoted
            }
        }
        return (0..<view.count).compactMap { position -> (folder: [String], name: String)? in
            guard ["target", "executableTarget"].contains(view.text(position)), view.symbol(position - 1) == .dot,
                let close = view.partner(position + 1), position + 2 < close,
                let name = string("name", (position + 2)..<close), let path = string("path", (position + 2)..<close)
            else { return nil }
            let folder = path.split(separator: "/").filter { $0 != "." }.map(String.init)
            return (folder: ModuleReader.folder(manifest) + folder, name: name)
        }
    }

    /// `text-kit` is imported as `text_kit`.
    private static func identifier(_ name: String) -> String {
        String(name.map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }
}
