public import AnalysisKit

/// The sources that a run looks at: files of the workspace or of an archive in it, or one file made from `parameters.code`.
public struct SourceTree: Sendable {
    /// How a report names it: the target as written, or the file name.
    public var name: String
    /// In the order of their paths' bytes within each folder.
    public var files: [SourceFile]
    public var skipped: Skipped
    /// Nil for code that came with the task, and for an archive: the workspace has nothing beside its files.
    public var path: WorkspacePath?
    /// The directory that holds all files of an archive, with a trailing slash. Most releases have one.
    public var wrapper = ""
    /// Caches the files that are loaded on demand.
    var cache: SourceCache?

    public init(name: String, files: [SourceFile], skipped: Skipped, path: WorkspacePath? = nil, wrapper: String = "") {
        self.name = name
        self.files = files
        self.skipped = skipped
        self.path = path
        self.wrapper = wrapper
    }

    /// Bytes read, and bytes that should have been read.
    public var coverage: Coverage {
        let examined = files.reduce(0) { $0 + $1.size }
        return Coverage(examined: examined, seen: examined + skipped.tooLargeBytes + skipped.beyondLimitsBytes)
    }

    /// What was read and skipped, including files that have changed since the walk.
    /// - Parameter unsupported: files that were read but cannot be analysed.
    func input(unsupported: [SourceFile] = []) -> ResultCoverage {
        var skipped = skipped
        for path in cache?.lostPaths ?? [] { skipped.add(.unreadable, path) }
        for file in unsupported { skipped.add(.unsupportedLanguage, file.path) }
        return ResultCoverage(filesRead: files.count, bytesRead: coverage.examined, skipped: skipped)
    }

    /// The directory that is a target's root: empty, or with a trailing slash.
    static func prefix(of target: String, isFile: Bool) -> String {
        guard isFile else { return target == "." ? "" : target.hasSuffix("/") ? target : target + "/" }
        return target.lastIndex(of: "/").map { String(target[...$0]) } ?? ""
    }
}

extension SourceTree {
    /// What an archive holds.
    /// - Parameter files: by their paths inside of it.
    init(name: String, archived files: [SourceFile], skipped: Skipped) {
        self.init(name: name, files: files, skipped: skipped, path: nil)
        guard let first = files.first?.path, let slash = first.firstIndex(of: "/") else { return }
        let folder = String(first[...slash])
        guard files.allSatisfy({ $0.path.hasPrefix(folder) }) else { return }
        wrapper = folder
        for index in files.indices {
            self.files[index].classify(relativePath: String(files[index].path.dropFirst(folder.count)))
        }
    }
}
