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
    }

    /// - Throws: what `Workspace.resolve` throws, `unreadable`, `cancelled`, `deadlineExceeded`.
    public static func read(
        _ target: String, in workspace: Workspace, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> SourceTree {
        let opened = try workspace.open(target)
        let path = opened.path
        var reader = SourceReader(workspace: workspace, limits: limits, interrupt: interrupt)
        switch opened.kind {
        case .folder:
            try reader.readFolder(opened.descriptor, path: path.shown == "." ? "" : path.shown, depth: 0)
        case .file:
            if isArchive(path.shown) {
                try reader.readArchive(opened.descriptor, path: path.shown, size: opened.size)
                return SourceTree(name: path.shown, archived: reader.files, skipped: reader.skipped)
            }
            reader.readFile(opened.descriptor, path: path.shown, size: opened.size)
        }
        return SourceTree(name: path.shown, files: reader.files, skipped: reader.skipped, path: path)
    }

    private mutating func readFolder(
        _ folder: borrowing OwnedDescriptor, path: String, depth: Int
    ) throws(AgentError) {
        guard let listing = FolderListing(of: folder, limit: limits.entries - entriesSeen) else {
            skipped.unreadable += 1
            return
        }
        entriesSeen += listing.entries.count
        if listing.isCut { skipped.entriesExhausted = true }
        for entry in listing.entries {
            try interrupt.check()
            let name = entry.shown
            let entryPath = path.isEmpty ? name : "\(path)/\(name)"
            switch entry.kind {
            case .symbolicLink: skipped.symbolicLinks += 1
            case .special: skipped.special += 1
            case .folder:
                if Self.ignores(folder: name) {
                    skipped.folders += 1
                } else if depth >= limits.depth {
                    skipped.tooDeep += 1
                } else {
                    try openAndReadFolder(entry, in: folder, path: entryPath, depth: depth + 1)
                }
            case .file: openAndReadFile(entry, in: folder, path: entryPath)
            }
        }
    }

    private mutating func openAndReadFolder(
        _ entry: FolderListing.Entry, in folder: borrowing OwnedDescriptor, path: String, depth: Int
    ) throws(AgentError) {
        let descriptor = openat(folder.number, entry.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else {
            skipped.unreadable += 1
            return
        }
        try readFolder(OwnedDescriptor(descriptor), path: path, depth: depth)
    }

    private mutating func openAndReadFile(
        _ entry: FolderListing.Entry, in folder: borrowing OwnedDescriptor, path: String
    ) {
        let descriptor = openat(folder.number, entry.name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else {
            skipped.unreadable += 1
            return
        }
        let file = OwnedDescriptor(descriptor)
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            skipped.special += 1
            return
        }
        readFile(file, path: path, size: Int(status.st_size))
    }

    private mutating func readFile(_ file: borrowing OwnedDescriptor, path: String, size: Int) {
        // A large image would be skipped anyway, so it must not lower the coverage.
        if size > limits.fileBytes, file.read(limit: Self.sniffedBytes)?.contains(0) == true {
            skipped.binary += 1
            return
        }
        guard hasRoom(for: size) else { return }
        // One byte more than it should have: a file that grows meanwhile is noticed.
        guard let bytes = file.read(limit: size + 1), bytes.count <= size else {
            skipped.unreadable += 1
            return
        }
        take(bytes, at: path)
    }

    /// Whether the limits allow one more file of so many bytes; if not it is counted.
    mutating func hasRoom(for size: Int) -> Bool {
        guard size <= limits.fileBytes else {
            skipped.tooLarge += 1
            skipped.tooLargeBytes += size
            return false
        }
        guard files.count < limits.files, bytesRead + size <= limits.totalBytes else {
            skipped.beyondLimits += 1
            skipped.beyondLimitsBytes += size
            return false
        }
        return true
    }

    /// A file with a zero byte among these first ones is binary.
    private static var sniffedBytes: Int { 8_192 }

    /// Keeps a file unless it is binary.
    mutating func take(_ bytes: [UInt8], at path: String) {
        guard !bytes.prefix(Self.sniffedBytes).contains(0) else {
            skipped.binary += 1
            return
        }
        bytesRead += bytes.count
        files.append(SourceFile(path: path, bytes: bytes))
    }
}
