import AnalysisKit
import Glibc
import Patches
import TextEncoding

/// Copies an input into an empty directory, without repository metadata, credential files and the node's own files.
/// Blocks.
struct InputCopy {
    struct Options: Codable {
        var includesLibraries = false
        /// Code that a model has written could print a secret in a form that masking the output does not recognize.
        var overwritesSecrets = false
    }

    private static let chunkBytes = 8 << 20
    /// Tests may need these. The other ignored directories are caches, or only work at their own path.
    private static let libraryDirectories: Set<String> = ["node_modules", "vendor"]

    private let input: InputFiles
    private let options: Options
    private let root: String
    private var bytes = 0
    private var entries = 0

    static func make(of input: InputFiles, in directory: String, options: Options) throws {
        var copy = InputCopy(input: input, options: options, root: directory)
        switch input.storage {
        case .directory(let root):
            let opened = try input.workspace.open(root.real)
            try copy.copyDirectory(opened.descriptor, at: root.real, to: directory, depth: 0)
        case .file(let file, let name):
            let opened = try input.workspace.open(file.real)
            try copy.copyFile(opened.descriptor, to: "\(directory)/\(name)")
        case .memory(let files):
            for file in files where !MaskedText.isCredentialFile(file.path) {
                guard let path = try? PatchPath.normalized(input.relativePath(of: file)) else { continue }
                var parent = directory
                for name in PatchPath.components(path).dropLast() {
                    parent += "/" + name
                    mkdir(parent, 0o755)
                }
                let destination = "\(directory)/\(path)"
                try copy.write(file.bytes, to: create(destination, mode: 0o644), at: destination)
            }
        }
    }

    private init(input: InputFiles, options: Options, root: String) {
        self.input = input
        self.options = options
        self.root = root
    }

    private mutating func copyDirectory(
        _ source: borrowing OwnedDescriptor, at real: String, to directory: String, depth: Int
    ) throws {
        guard depth <= input.limits.depth,
            let listing = FolderListing(of: source, limit: input.limits.entries - entries)
        else { return }
        guard !listing.isCut else { throw PatchError("the input has too many files to be copied (agents.files)") }
        entries += listing.entries.count
        for entry in listing.entries {
            try input.interrupt.check()
            let name = entry.shown
            guard input.workspace.root(of: "\(real)/\(name)") != nil, !PatchPath.isRepositoryData(name) else {
                continue
            }
            let destination = "\(directory)/\(name)"
            switch entry.kind {
            case .special: break
            case .file:
                guard !MaskedText.isCredentialFile(name) else { continue }
                let file = OwnedDescriptor(openat(source.number, entry.name, SourceDirectory.fileFlags))
                try copyFile(file, to: destination)
            case .symbolicLink:
                var target = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
                if readlinkat(source.number, entry.name, &target, Int(PATH_MAX)) > 0 {
                    _ = symlink(target, destination)
                }
            case .folder:
                guard
                    !SourceReader.ignores(folder: name)
                        || options.includesLibraries && Self.libraryDirectories.contains(name)
                else { continue }
                guard !InstalledProgram.isEnvironment("\(real)/\(name)") else { continue }
                guard mkdir(destination, 0o755) == 0 else { throw AgentError.scratchUnusable(reason: SystemError.last) }
                let child = OwnedDescriptor(openat(source.number, entry.name, SourceDirectory.directoryFlags))
                try copyDirectory(child, at: "\(real)/\(name)", to: destination, depth: depth + 1)
            }
        }
    }

    private mutating func copyFile(_ source: borrowing OwnedDescriptor, to path: String) throws {
        var status = stat()
        guard fstat(source.number, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return }
        let file = try Self.create(path, mode: 0o644 | status.st_mode & 0o111)
        while let chunk = source.read(limit: min(status.st_size, Self.chunkBytes)), !chunk.isEmpty {
            try write(chunk, to: file, at: path)
        }
    }

    private static func create(_ path: String, mode: mode_t) throws -> OwnedDescriptor {
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode)
        guard file >= 0 else { throw AgentError.scratchUnusable(reason: SystemError.last) }
        return OwnedDescriptor(file)
    }

    private static func withoutSecrets(_ bytes: [UInt8], at path: String) -> [UInt8] {
        // Tests need their own keys and those of libraries, which protect nothing.
        guard ![.test, .vendored].contains(FileRole(path: path)) else { return bytes }
        guard let text = bytes.contains(0) ? TextContent.decode(bytes) : bytes else {
            return path.hasSuffix(".key") ? [] : bytes
        }
        let overwritten = MaskedText.overwritingSecrets(in: SourceFile(path: path, bytes: text))
        return overwritten == text ? bytes : overwritten
    }

    private mutating func write(_ chunk: [UInt8], to file: borrowing OwnedDescriptor, at path: String) throws {
        bytes += chunk.count
        guard bytes <= input.limits.totalBytes else {
            throw PatchError("the input is too large to be copied (agents.total_megabytes)")
        }
        let chunk = options.overwritesSecrets ? Self.withoutSecrets(chunk, at: path.removingPrefix(root + "/")) : chunk
        guard FrameReader.write(chunk, to: file.number) else {
            throw AgentError.scratchUnusable(reason: SystemError.last)
        }
    }
}
