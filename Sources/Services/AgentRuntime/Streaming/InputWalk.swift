public import AnalysisKit

/// Visits the files of a target one at a time without loading them. The target is a file, a directory or an archive.
///
/// Every path is opened through `Workspace.open`, and symbolic links are not followed.
public struct InputWalk {
    /// Reads one file and returns the number of bytes that it processed.
    /// `isTarget` is false for a file that was found in a directory or an archive.
    public typealias Visitor = (_ file: InputFile, _ isTarget: Bool) throws(AgentError) -> Int

    /// What a walk did not read.
    public struct Omissions: Sendable {
        public var skipped = Skipped()
        /// The cause of each failure, as a sentence.
        public var failures: [String] = []

        public init() {}
    }

    /// Archive entries up to this size are buffered, so that reading one twice does not unpack the archive again.
    private static let bufferedBytes: Int = 8 * 1024 * 1024

    private let workspace: Workspace
    private let limits: Limits
    private let interrupt: Interrupt
    private let wants: (String) -> Bool
    private let visit: Visitor
    private var omissions = Omissions()
    private var entries: Int = 0
    private var bytes: Int = 0

    /// - Parameter wants: selects the files of a directory or an archive by their paths.
    /// - Throws: if the target itself cannot be read. Failures below it are returned.
    public static func run(
        _ target: String, in workspace: Workspace, limits: Limits, interrupt: Interrupt,
        wants: @escaping (String) -> Bool, visit: @escaping Visitor
    ) throws(AgentError) -> Omissions {
        var walk = InputWalk(workspace: workspace, limits: limits, interrupt: interrupt, wants: wants, visit: visit)
        try walk.read(target, depth: 0)
        if walk.isExhausted {
            walk.omissions.skipped.entriesExhausted = true
            walk.omissions.failures.append(
                "Reading stopped at the limit of \(Grouped.count(limits.entries)) entries or "
                    + "\(Grouped.count(walk.byteLimit)) bytes for one task")
        }
        return walk.omissions
    }

    private var byteLimit: Int { 2 * limits.dataBytes }
    private var isExhausted: Bool { entries > limits.entries || bytes > byteLimit }

    private mutating func read(_ target: String, depth: Int) throws(AgentError) {
        let opened = try workspace.open(target)
        let path = opened.path
        guard opened.kind == .folder else {
            let stored = try StoredBytes(opened)
            if depth == 0, SourceReader.isArchive(path.shown) { return try readArchive(stored, path: path.shown) }
            let file = InputFile(path: path.shown, size: stored.size, limit: limits.dataBytes, interrupt: interrupt) {
                stored.position = 0
                return stored
            }
            let processed = try visit(file, depth == 0)
            if depth > 0 { bytes += processed }
            return
        }
        guard depth <= limits.depth, let listing = FolderListing(of: opened.descriptor, limit: limits.entries + 1)
        else { throw .unreadable(path: path.shown, reason: "is nested too deeply or cannot be listed") }
        for entry in listing.entries {
            entries += 1
            guard !isExhausted else { return }
            try interrupt.check()
            let child = path.shown(below: entry.shown)
            switch entry.kind {
            case .symbolicLink: if wants(child) { omissions.skipped.add(.symbolicLink, child) }
            case .special: break
            case .folder where SourceReader.ignores(folder: entry.shown):
                omissions.skipped.add(.dependencyDirectory, child)
            case .file, .folder:
                guard entry.kind == .folder || wants(child) else { continue }
                do throws(AgentError) { try read(child, depth: depth + 1) } catch { try record(error, at: child) }
            }
        }
    }

    private mutating func readArchive(_ stored: StoredBytes, path: String) throws(AgentError) {
        let archive = try ArchiveStream(stored, as: .archive, named: path)
        while !isExhausted {
            try interrupt.check()
            let entry: ArchiveStream.Entry
            do throws(AgentError) {
                guard let next = try archive.next() else { return }
                entry = next
            } catch {
                guard entries > 0 else { throw error }
                return try record(error, at: path)
            }
            entries += 1
            // Skipping an entry of a compressed tar file unpacks it too.
            var processed = min(entry.size, byteLimit + 1)
            let parts = entry.path.split(separator: "/").filter { $0 != "." }.map(String.init)
            let isIgnored = parts.dropLast().contains { $0 == "__MACOSX" || SourceReader.ignores(folder: $0) }
            if entry.isFile, !isIgnored, !parts.contains(".."), wants(entry.path) {
                do throws(AgentError) {
                    let file = try file(entry, named: parts.joined(separator: "/"), of: archive, at: path)
                    processed = max(processed, try visit(file, false))
                } catch {
                    try record(error, at: entry.path)
                }
            }
            bytes += processed
        }
    }

    private func file(
        _ entry: ArchiveStream.Entry, named name: String, of archive: ArchiveStream, at path: String
    ) throws(AgentError) -> InputFile {
        let window = ByteWindow(archive, named: name, limit: limits.dataBytes, interrupt: interrupt)
        let head = try window.peek(Self.bufferedBytes)
        if window.isAtEnd, head.count == window.bytesRead {
            return InputFile(head, named: name, limits: limits, interrupt: interrupt)
        }
        var unread: ByteWindow? = window
        let (workspace, position) = (workspace, entries)
        return InputFile(path: name, size: entry.size, limit: limits.dataBytes, interrupt: interrupt) {
            () throws(AgentError) -> any ByteStream in
            if let first = unread.take() { return first }
            let again = try ArchiveStream(try StoredBytes(try workspace.open(path)), as: .archive, named: path)
            for _ in 0..<position { _ = try again.next() }
            return again
        }
    }

    private mutating func record(_ error: AgentError, at path: String) throws(AgentError) {
        if case .invalidInput = error { throw error }
        guard !error.endsWork else { throw error }
        if case .outsideWorkspace = error { return omissions.skipped.add(.protected, path) }
        omissions.skipped.add(.unreadable, path)
        omissions.failures.append(error.description)
    }
}
