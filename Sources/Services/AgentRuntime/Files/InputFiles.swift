import AnalysisKit
import Glibc
import JSON
import Patches

/// The files of one step's input, by their paths below its root. Blocks: for tool threads.
struct InputFiles {
    enum Storage {
        case directory(WorkspacePath)
        case file(WorkspacePath, name: String)
        /// An archive, inline text, or the pages that a tool has fetched.
        case memory([SourceFile])
    }

    /// The parameters that hold an input instead of a target.
    static let inlineParameters = ["code", "data", "document"]
    static let documentsArgument = "documents"

    let storage: Storage
    /// What the paths in findings start with.
    private(set) var prefix = ""
    let workspace: Workspace
    let limits: Limits
    let interrupt: Interrupt
    /// By directory.
    private let ignoreFiles = RunCache<String, IgnoreFile>()

    init(_ arguments: JSONValue, in context: ToolContext, _ interrupt: Interrupt) throws(AgentError) {
        workspace = context.workspace
        limits = context.limits
        self.interrupt = interrupt
        if let documents = arguments[Self.documentsArgument]?.objectValue {
            storage = .memory(documents.sorted { $0.key < $1.key }.map { Self.file($0.key, $0.value) })
            return
        }
        if let target = arguments["target"]?.stringValue {
            let opened = try workspace.open(target)
            let isFile = opened.kind == .file
            if !isFile || !SourceReader.isArchive(opened.path.shown) {
                let name = PatchPath.components(opened.path.real).last ?? ""
                storage = isFile ? .file(opened.path, name: name) : .directory(opened.path)
                prefix = SourceTree.prefix(of: opened.path.shown, isFile: isFile)
                return
            }
        } else if let name = Self.inlineParameters.first(where: { arguments[$0] != nil }), name != "code" {
            storage = .memory([Self.file(name, arguments[name])])
            return
        }
        let request = try SourceRequest(arguments, limits: limits)
        let tree = try request.read(in: workspace, limits: limits, interrupt: interrupt)
        context.sources[request] = tree
        storage = .memory(tree.files)
        prefix = tree.wrapper
    }

    private static func file(_ path: String, _ text: JSONValue?) -> SourceFile {
        SourceFile(path: path, bytes: Array((text?.stringValue ?? "").utf8), language: .text)
    }

    func relativePath(of file: SourceFile) -> String { file.path.removingPrefix(prefix) }

    /// The text files, without those in dependency directories and those that git ignores.
    func all() throws(AgentError) -> [SourceFile] {
        switch storage {
        case .memory(let files): return files
        case .directory(let root), .file(let root, _):
            // A file that stays in memory would also be tokenized.
            var limits = limits
            limits.residentBytes = 0
            return try SourceReader.read(root.real, in: workspace, limits: limits, interrupt: interrupt).files
                .filter { !isIgnoredByGit(relativePath(of: $0)) }
        }
    }

    /// A working copy has private files that an upload or a commit would not have.
    private func isIgnoredByGit(_ path: String) -> Bool {
        guard case .directory(let root) = storage else { return false }
        let names = PatchPath.components(path)
        return names.indices.contains { depth in
            let directory = ([root.real] + names[..<depth]).joined(separator: "/")
            let rules = ignoreFiles[directory] ?? IgnoreFile((try? read(directory + "/.gitignore", shownAs: "")) ?? [])
            ignoreFiles[directory] = rules
            return rules.ignores(names[depth...].joined(separator: "/"))
        }
    }

    /// Also accepts a path with the prefix, unless the input has a directory of that name.
    func resolve(_ path: String) throws(PatchError) -> String {
        var isAmbiguous = false
        switch storage {
        case .memory(let files):
            if files.contains(where: { relativePath(of: $0) == path }) { return path }
            isAmbiguous = files.contains { $0.path.hasPrefix(prefix + prefix) }
        case .directory(let root): isAmbiguous = access("\(root.real)/\(prefix)", F_OK) == 0
        case .file: break
        }
        return try PatchPath.normalized(isAmbiguous ? path : path.removingPrefix(prefix))
    }

    /// The bytes at a resolved path; nil if a file can be created there.
    func bytes(at path: String) throws(PatchError) -> [UInt8]? {
        switch storage {
        case .memory(let files): return files.first { relativePath(of: $0) == path }?.bytes
        case .file(let file, let name):
            guard path == name else {
                throw PatchError("the target is the single file \(name); other files need a directory as the target")
            }
            return try read(file.real, shownAs: path)
        case .directory(let root):
            guard !PatchPath.components(path).dropLast().contains(where: SourceReader.ignores), !isIgnoredByGit(path)
            else {
                throw PatchError("'\(path)' is in a dependency directory, or .gitignore excludes it")
            }
            var real = root.real == "/" ? "" : root.real
            for name in PatchPath.components(path) {
                real += "/" + name
                guard workspace.root(of: real) != nil else { throw PatchError("'\(path)' is not part of the input") }
                var status = stat()
                guard lstat(real, &status) == 0 else {
                    guard errno == ENOENT else { throw PatchError("'\(path)': \(SystemError.last)") }
                    return nil
                }
                guard status.st_mode & S_IFMT != S_IFLNK else { throw PatchError("'\(path)' leads through a link") }
            }
            return try read(real, shownAs: path)
        }
    }

    private func read(_ real: String, shownAs path: String) throws(PatchError) -> [UInt8] {
        let file = OwnedDescriptor(open(real, SourceDirectory.fileFlags))
        // A directory on the way may have become a link since it was checked.
        guard let stamp = SourceDirectory.Stamp(file), file.realPath == real else {
            throw PatchError("'\(path)' is not a readable file")
        }
        guard stamp.size <= limits.fileBytes, let bytes = file.read(limit: stamp.size) else {
            throw PatchError("'\(path)' is larger than \(limits.fileBytes >> 20) MiB, or cannot be read")
        }
        return bytes
    }
}

extension String {
    func removingPrefix(_ prefix: String) -> String {
        utf8.starts(with: prefix.utf8) ? String(decoding: utf8.dropFirst(prefix.utf8.count), as: UTF8.self) : self
    }
}
