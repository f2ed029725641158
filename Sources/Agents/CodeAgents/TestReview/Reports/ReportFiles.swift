import AgentRuntime
import AnalysisKit

/// The reports among the files that a run looks at.
struct ReportFiles {
    struct File {
        var path: String
        /// Loads the report; reports are read one at a time.
        var bytes: () -> [UInt8]
        /// Found above the target, so it also covers files outside it.
        var isOutside = false
    }

    private(set) var tests: [File] = []
    private(set) var coverage: [File] = []
    /// The bytes read from reports that exceed the size limit for source files.
    private var bytesRead = 0
    private var entriesSeen = 0

    /// Where tools write coverage reports, relative to a project's root.
    private static let usualPlaces = [
        "lcov.info", "coverage.info", "coverage.lcov", "coverage.xml", "cobertura.xml", "clover.xml", "coverage.out",
        "cover.out", "coverage.txt", "coverage/lcov.info", "coverage/cobertura-coverage.xml", "coverage/cobertura.xml",
        "coverage/coverage.xml", "coverage/clover.xml", "reports/coverage.xml", "build/logs/clover.xml",
        "target/site/jacoco/jacoco.xml", "build/reports/jacoco/test/jacocoTestReport.xml",
    ]

    /// Blocks. Reports are often longer than source files may be: those that were skipped for it are read now.
    init(_ sources: Sources) throws(AgentError) {
        for file in sources.files where Self.isNamedLikeOne(file.path) {
            try sources.interrupt.check()
            take(File(path: file.path, bytes: { file.bytes }))
        }
        guard let path = sources.tree.path, let workspace = try? Workspace(roots: [path.root]) else { return }
        if sources.tree.skipped.tooLarge > 0 {
            try takeLarge(path.real, shown: path.shown == "." ? "" : path.shown, in: workspace, sources, depth: 0)
        }
        if coverage.isEmpty, let project = ProjectFolder(sources.tree) { takeBeside(project, path, sources.limits) }
    }

    private static func isNamedLikeOne(_ path: String) -> Bool {
        let name = path.lowercased()
        return [".xml", ".info", ".lcov", ".out", ".coverprofile", "coverage.txt", "lcov.dat"].contains(where: {
            name.hasSuffix($0)
        })
    }

    private mutating func take(_ file: File) {
        let bytes = file.bytes()
        if TestReport.isOne(bytes) {
            tests.append(file)
        } else if CoverageReport.format(of: bytes) != nil {
            coverage.append(file)
        }
    }

    /// A target such as `src` has its reports beside it. The nearest directory that has any is taken.
    private mutating func takeBeside(_ project: ProjectFolder, _ target: WorkspacePath, _ limits: Limits) {
        for directory in project.directories where coverage.isEmpty {
            let shown = WorkspacePath(root: target.root, real: directory, isInFirstRoot: target.isInFirstRoot)
            for place in Self.usualPlaces {
                guard let bytes = project.bytes(of: place, from: directory, limit: limits.code.testReportBytes),
                    CoverageReport.format(of: bytes) != nil
                else { continue }
                coverage.append(
                    File(path: shown.shown(below: place), bytes: { bytes }, isOutside: directory != target.real))
            }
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
            guard isLarge, Self.isNamedLikeOne(shown), bytesRead + opened.size <= 4 * limits.code.testReportBytes,
                let bytes = opened.descriptor.read(limit: opened.size)
            else { return }
            bytesRead += bytes.count
            take(File(path: shown, bytes: { bytes }))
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
