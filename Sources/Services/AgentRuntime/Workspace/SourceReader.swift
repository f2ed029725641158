public import AnalysisKit
import Glibc

/// Reads a file, a folder or an archive of the workspace into a `SourceTree`. Blocks: runs on a tool thread.
///
/// Everything below the target is opened relative to its folder's descriptor and never through a symbolic link, so
/// that nobody who changes the tree meanwhile can lead the walk out of the workspace.
public struct SourceReader {
    private let workspace: Workspace
    let limits: Limits
    let interrupt: Interrupt
    var files: [SourceFile] = []
    var skipped = Skipped()
    private var bytesRead = 0
    /// The limit on `bytesRead`.
    var totalBytes: Int
    private var residentBytes = 0
    let cache: SourceCache
    /// What the paths of the target's files start with.
    private var prefix = ""
    var entriesSeen = 0

    /// Folders that hold what others wrote or what tools made.
    static let ignoredFolders: Set<String> = [
        ".git", ".hg", ".svn", ".amas", "node_modules", "vendor", "Pods", "DerivedData", "__pycache__", ".venv", "venv",
        ".tox", ".gradle", ".idea", ".mypy_cache", ".pytest_cache", ".terraform",
    ]

    public static func ignores(folder name: String) -> Bool {
        ignoredFolders.contains(name) || name.hasPrefix(".build")
    }

    private init(workspace: Workspace, limits: Limits, interrupt: Interrupt) {
        self.workspace = workspace
        self.limits = limits
        self.interrupt = interrupt
        totalBytes = limits.totalBytes
        cache = SourceCache(capacityBytes: limits.sourceCacheBytes)
    }

    /// - Throws: what `Workspace.resolve` throws, `unreadable`, `cancelled`, `deadlineExceeded`.
    public static func read(
        _ target: String, in workspace: Workspace, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> SourceTree {
        let opened = try workspace.open(target)
        let path = opened.path
        var reader = SourceReader(workspace: workspace, limits: limits, interrupt: interrupt)
        let isFile = opened.kind == .file
        if isFile, isArchive(path.shown) {
            try reader.readArchive(opened.descriptor, path: path.shown, size: opened.size)
            return SourceTree(name: path.shown, archived: reader.files, skipped: reader.skipped)
        }
        reader.prefix = SourceTree.prefix(of: path.shown, isFile: isFile)
        if !isFile {
            let place = Place(SourceDirectory(target: opened.descriptor), prefix: reader.prefix, real: path.real, depth: 0)
            try reader.readFolder(opened.descriptor, at: place)
        } else if let text = reader.text(of: opened.descriptor, path: path.shown, size: opened.size) {
            reader.keep(text, at: path.shown) { text }
        }
        if let name = reader.prefix.split(separator: "/").last, FileRole.isTestDirectory(name) {
            for index in reader.files.indices { reader.files[index].markAsTest() }
        }
        var tree = SourceTree(name: path.shown, files: reader.files, skipped: reader.skipped, path: path)
        tree.cache = reader.cache
        return tree
    }

    /// A directory of the walk.
    private struct Place {
        let directory: SourceDirectory
        /// What the shown paths of its entries start with.
        let prefix: String
        let real: String
        let depth: Int

        init(_ directory: SourceDirectory, prefix: String, real: String, depth: Int) {
            (self.directory, self.prefix, self.real, self.depth) = (directory, prefix, real, depth)
        }
    }

    private mutating func readFolder(_ folder: borrowing OwnedDescriptor, at place: Place) throws(AgentError) {
        guard let listing = FolderListing(of: folder, limit: limits.entries - entriesSeen) else {
            skipped.add(.unreadable, place.prefix.isEmpty ? "." : place.prefix)
            return
        }
        entriesSeen += listing.entries.count
        if listing.isCut { skipped.entriesExhausted = true }
        for entry in listing.entries {
            try interrupt.check()
            let name = entry.shown
            let (path, real) = (place.prefix + name, place.real == "/" ? "/\(name)" : "\(place.real)/\(name)")
            guard workspace.root(of: real) != nil else {
                skipped.add(.protected, path)
                continue
            }
            switch entry.kind {
            case .symbolicLink: skipped.add(.symbolicLink, path)
            case .special: skipped.add(.specialFile, path)
            case .folder where Self.ignores(folder: name): skipped.add(.dependencyDirectory, path)
            case .folder where place.depth >= limits.depth: skipped.add(.tooDeep, path)
            case .folder:
                let descriptor = openat(folder.number, entry.name, SourceDirectory.directoryFlags)
                guard descriptor >= 0 else {
                    skipped.add(.unreadable, path)
                    continue
                }
                let directory = SourceDirectory(entry.name, in: place.directory)
                try readFolder(
                    OwnedDescriptor(descriptor), at: Place(directory, prefix: path + "/", real: real, depth: place.depth + 1))
            case .file: readFile(entry.name, in: folder, directory: place.directory, path: path)
            }
        }
    }

    private mutating func readFile(
        _ name: [CChar], in folder: borrowing OwnedDescriptor, directory: SourceDirectory, path: String
    ) {
        let descriptor = openat(folder.number, name, SourceDirectory.fileFlags)
        guard descriptor >= 0 else {
            skipped.add(.unreadable, path)
            return
        }
        let file = OwnedDescriptor(descriptor)
        guard let stamp = SourceDirectory.Stamp(file) else {
            skipped.add(.specialFile, path)
            return
        }
        guard let text = text(of: file, path: path, size: stamp.size) else { return }
        keep(text, at: path) { directory.text(of: name, stamp: stamp) }
    }

    private mutating func text(of file: borrowing OwnedDescriptor, path: String, size: Int) -> [UInt8]? {
        text(at: path, size: size) { file.read(limit: $0) }
    }

    /// The text of a file as UTF-8; nil where the file is skipped, which is then counted.
    /// - Parameter read: returns at most so many of the next bytes.
    mutating func text(at path: String, size: Int, read: (Int) -> [UInt8]?) -> [UInt8]? {
        // One byte more than it should have: a file that grows meanwhile is noticed.
        guard var bytes = read(min(size + 1, TextContent.sniffedBytes)) else { return skip(.unreadable, path) }
        // A large image would be skipped anyway, so it must not lower the coverage.
        guard TextContent.decode(bytes) != nil else { return skip(.binary, path) }
        guard size <= limits.fileBytes else {
            skipped.tooLargeBytes += size
            return skip(.tooLarge, path)
        }
        guard files.count < limits.files, bytesRead + size <= totalBytes else {
            skipped.beyondLimitsBytes += size
            return skip(.beyondLimits, path)
        }
        if bytes.count == TextContent.sniffedBytes {
            guard let rest = read(size + 1 - bytes.count) else { return skip(.unreadable, path) }
            bytes += rest
        }
        guard bytes.count <= size else { return skip(.unreadable, path) }
        return TextContent.decode(bytes) ?? skip(.binary, path)
    }

    private mutating func skip(_ reason: SkipReason, _ path: String) -> [UInt8]? {
        skipped.add(reason, path)
        return nil
    }

    /// - Parameter reload: returns the text again, for a file that does not stay in memory.
    mutating func keep(_ text: [UInt8], at path: String, reload: @escaping @Sendable () -> [UInt8]?) {
        let relativePath = String(decoding: path.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
        let file =
            residentBytes + text.count <= limits.residentBytes
            ? SourceFile(path: path, bytes: text, relativePath: relativePath)
            : SourceFile(path: path, bytes: text, relativePath: relativePath, cache: cache, load: reload)
        bytesRead += text.count
        residentBytes += file.residentBytes
        files.append(file)
    }
}
