public import AgentRuntime
public import AnalysisKit

/// Separates the code that a project ships from its tests, examples and build tools.
public struct ReviewScope {
    private let prefix: String
    /// False if the target is itself a directory of tests or examples; then they are what the user wants reviewed.
    private let hasProductCode: Bool
    /// The directories that have a manifest, and those that are Python packages, each with a trailing slash.
    private let packages: Set<String>
    private let pythonPackages: Set<String>

    private static let toolDirectories: Set<Substring> = [
        "scripts", "script", "bin", "build", "ci", "hack", "dev", "misc", "xtask", "extras", "buildSrc", "release",
        "extra", "tools", "tool", "contrib", "devtools", "tooling", "build-logic", "website",
    ]
    private static let nestedToolDirectories: Set<String> = [
        "bench", "benches", "benchmark", "benchmarks", "perf", "fuzz", "fuzzing", "packaging", "profiling", "sandbox",
        "playground", "migrations", "testing", "testutil", "testutils", "mocks", "jmh", "stories",
    ]
    private static let toolFiles: Set<Substring> = [
        "setup.py", "conf.py", "noxfile.py", "conftest.py", "manage.py", "fabfile.py", "versioneer.py", "build.rs",
        "Rakefile", "gulpfile.js", "Gruntfile.js", "magefile.go", "mvnw", "gradlew", "configure", "ltmain.sh",
        "install-sh", "depcomp", "config.guess", "config.sub", "Package.swift",
    ]

    public init(_ tree: SourceTree) {
        prefix = tree.folderPrefix
        hasProductCode = tree.files.contains { $0.role == .product }
        packages = Set(tree.files.filter { SourceTree.manifests.contains($0.fileName) }.map { $0.ancestors[0] })
        pythonPackages = Set(tree.files.filter { $0.fileName == "__init__.py" }.map { $0.ancestors[0] })
    }

    /// The path of a file below the target.
    public func relativePath(of file: SourceFile) -> Substring { file.path.dropFirst(prefix.count) }

    /// The nearest directory above a file that has a manifest, or else the target; with a trailing slash.
    func package(of path: String) -> String {
        path.indices.reversed().lazy.filter { path[$0] == "/" }.map { String(path[...$0]) }
            .first(where: packages.contains) ?? prefix
    }

    /// True for product code, and for whatever else the target consists of if it has none.
    public func isReviewed(_ file: SourceFile) -> Bool {
        switch file.role {
        case .product: true
        case .test, .example, .documentation: !hasProductCode
        case .generated, .vendored: false
        }
    }

    /// True for reviewed code that reaches users, unlike build scripts and benchmarks, which only developers run.
    public func isShipped(_ file: SourceFile) -> Bool {
        guard isReviewed(file) else { return false }
        let parts = relativePath(of: file).split(separator: "/")
        guard let name = parts.last else { return true }
        let bytes = Array(name.utf8)
        if Self.toolFiles.contains(name) || name.hasSuffix(".gemspec") || name.hasSuffix(".rake")
            || [".config.", ".conf.", "Benchmark", ".stories."].contains(where: { ByteSearch.contains($0, in: bytes) })
        {
            return false
        }
        for root in [prefix, package(of: file.path)] {
            let below = file.path.dropFirst(root.count).split(separator: "/")
            guard below.count > 1, Self.toolDirectories.contains(below[0]) else { continue }
            if !pythonPackages.contains("\(root)\(below[0])/") { return false }
        }
        if parts.count > 1, parts[0].hasPrefix("test-") { return false }
        // A script of this size among a site's assets is a copy of a library.
        if file.language == .javascript, file.size > 100_000,
            parts.contains(where: { ["static", "assets", "public"].contains($0) })
        {
            return false
        }
        return !parts.dropLast().contains {
            $0.hasPrefix(".") || $0.hasSuffix("Testing") || Self.nestedToolDirectories.contains($0.lowercased())
        }
    }
}

extension [SourceFile] {
    /// The programming languages that a check cannot parse, such as `C# (12 files), Ruby (1 file)`; nil if there are
    /// none. Shell and SQL are left out: they have no public symbols or tests to miss.
    func unsupportedLanguages(_ isSupported: (Language) -> Bool) -> String? {
        var counts: [Language: Int] = [:]
        for file in self where file.language.isProgramming && !isSupported(file.language) {
            guard file.role != .vendored, file.role != .generated, ![.shell, .sql].contains(file.language) else {
                continue
            }
            counts[file.language, default: 0] += 1
        }
        guard !counts.isEmpty else { return nil }
        return counts.sorted { ($1.value, $0.key.rawValue) < ($0.value, $1.key.rawValue) }
            .map { "\($0.key.rawValue) (\(Grouped.many($0.value, "file")))" }.joined(separator: ", ")
    }
}

extension SourceFile {
    /// The last component of the path.
    var fileName: Substring { path.lastIndex(of: "/").map { path[path.index(after: $0)...] } ?? path[...] }

    /// The directories above the file, nearest first, each with a trailing slash; the last is empty.
    var ancestors: [String] {
        path.indices.reversed().filter { path[$0] == "/" }.map { String(path[...$0]) } + [""]
    }

    /// The offset at which the inline test module of a Rust file begins.
    var inlineTestsOffset: Int? {
        guard language == .rust else { return nil }
        let view = CodeView(self)
        let start = (0..<view.count).first { position in
            guard view.symbol(position) == .hash, let close = view.partner(position + 1) else { return false }
            return view.symbol(close + 1) == .mod && view.symbol(close + 3) == .openBrace
                && view.text(position + 2) == "cfg" && (position..<close).contains { view.text($0) == "test" }
        }
        return start.map { view.tokens[$0].start }
    }
}
