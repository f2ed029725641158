import AgentRuntime
import AnalysisKit

/// The reports among the files that a run looks at.
struct ReportFiles {
    struct File {
        var path: String
        var bytes: [UInt8]
    }

    private(set) var tests: [File] = []
    private(set) var lcov: [File] = []
    private(set) var cobertura: [File] = []
    /// Of large reports.
    private var bytesRead = 0
    private var entriesSeen = 0

    /// Blocks. Reports are often longer than source files may be: those that were skipped for it are read now.
    init(_ sources: Sources) throws(AgentError) {
        for file in sources.files where Self.isNamedLikeOne(file.path) {
            take(File(path: file.path, bytes: file.bytes))
        }
        guard sources.tree.skipped.tooLarge > 0, let path = sources.tree.path,
            let workspace = try? Workspace(roots: [path.root])
        else { return }
        try takeLarge(path.real, shown: path.shown == "." ? "" : path.shown, in: workspace, sources, depth: 0)
    }

    private static func isNamedLikeOne(_ path: String) -> Bool {
        let name = path.lowercased()
        return name.hasSuffix(".xml") || name.hasSuffix(".info") || name.hasSuffix(".lcov")
    }

    private mutating func take(_ file: File) {
        if TestReport.isOne(file.bytes) {
            tests.append(file)
        } else if CoverageReport.isCobertura(file.bytes) {
            cobertura.append(file)
        } else if CoverageReport.isLcov(file.bytes) {
            lcov.append(file)
        }
    }

    private mutating func takeLarge(
        _ path: String, shown: String, in workspace: Workspace, _ sources: Sources, depth: Int
    ) throws(AgentError) {
        try sources.interrupt.check()
        let limits = sources.limits
        // What has gone since the tree was read is no report any more.
        guard let opened = try? workspace.open(path) else { return }
        switch opened.kind {
        case .file:
            let isLarge = opened.size > limits.fileBytes && opened.size <= limits.code.testReportBytes
            guard isLarge, Self.isNamedLikeOne(shown), bytesRead + opened.size <= limits.totalBytes,
                let bytes = opened.descriptor.read(limit: opened.size)
            else { return }
            bytesRead += bytes.count
            take(File(path: shown, bytes: bytes))
        case .folder:
            guard depth < limits.depth,
                let listing = FolderListing(of: opened.descriptor, limit: limits.entries - entriesSeen)
            else { return }
            entriesSeen += listing.entries.count
            for entry in listing.entries {
                let name = entry.shown
                let isWanted =
                    entry.kind == .folder
                    ? !SourceReader.ignores(folder: name) : entry.kind == .file && Self.isNamedLikeOne(name)
                guard isWanted else { continue }
                try takeLarge(
                    "\(path)/\(name)", shown: shown.isEmpty ? name : "\(shown)/\(name)", in: workspace, sources,
                    depth: depth + 1)
            }
        }
    }
}
