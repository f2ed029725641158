import AgentRuntime
import AnalysisKit

/// Separates the code that a project ships from its tests, examples and build tools.
struct ReviewScope {
    private let prefix: String
    /// False if the target is itself a directory of tests or examples; then they are what the user wants reviewed.
    private let hasProductCode: Bool

    private static let toolDirectories: Set<Substring> = [
        "scripts", "script", "bin", "build", "ci", "hack", "dev", "misc", "xtask", "extras", "buildSrc", "release",
    ]
    private static let nestedToolDirectories: Set<String> = [
        "bench", "benches", "benchmark", "benchmarks", "perf", "fuzz", "fuzzing", "packaging", "profiling", "sandbox",
        "playground", "migrations",
        "testing", "testutil", "testutils", "mocks",
    ]
    private static let toolFiles: Set<Substring> = [
        "setup.py", "conf.py", "noxfile.py", "conftest.py", "manage.py", "fabfile.py", "versioneer.py", "build.rs",
        "Rakefile", "gulpfile.js", "Gruntfile.js", "magefile.go", "mvnw", "gradlew", "configure", "ltmain.sh",
        "install-sh", "depcomp", "config.guess", "config.sub", "Package.swift",
    ]

    init(_ tree: SourceTree) {
        prefix = tree.folderPrefix
        hasProductCode = tree.files.contains { $0.role == .product }
    }

    /// True for product code, and for whatever else the target consists of if it has none.
    func isReviewed(_ file: SourceFile) -> Bool {
        switch file.role {
        case .product: true
        case .test, .example, .documentation: !hasProductCode
        case .generated, .vendored: false
        }
    }

    /// True for reviewed code that reaches users, unlike build scripts and benchmarks, which only developers run.
    func isShipped(_ file: SourceFile) -> Bool {
        guard isReviewed(file) else { return false }
        let parts = file.path.dropFirst(prefix.count).split(separator: "/")
        guard let name = parts.last else { return true }
        if Self.toolFiles.contains(name) || name.contains(".config.") || name.contains(".conf.")
            || name.hasSuffix(".gemspec")
        {
            return false
        }
        if parts.count > 1, Self.toolDirectories.contains(parts[0]) { return false }
        return !parts.dropLast().contains { $0.hasPrefix(".") || Self.nestedToolDirectories.contains($0.lowercased()) }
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
