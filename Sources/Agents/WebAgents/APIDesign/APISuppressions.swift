import AnalysisKit

/// The comments and ignore-file entries that apply to a document. Folding needs them, because a suppressed place must
/// not stand for the others.
struct APISuppressions: Sendable {
    /// The files that have an `amas:ignore` comment, by path.
    private var files: [String: SourceFile] = [:]
    private var ignoreFile: IgnoreFile = IgnoreFile([])
    private var prefix: String = ""

    mutating func addComments(of path: String, _ bytes: [UInt8]) {
        guard ByteSearch.contains("amas:ignore", in: bytes) else { return }
        files[path] = SourceFile(path: path, bytes: bytes, language: .text)
    }

    /// - Parameter prefix: the target's root directory; empty, or with a trailing slash.
    mutating func addIgnoreFile(in prefix: String, read: (String) -> [UInt8]?) {
        self.prefix = prefix
        ignoreFile = IgnoreFile(read(prefix + IgnoreFile.name) ?? [])
    }

    func suppresses(_ finding: Finding) -> Bool {
        let path: String = finding.location.path
        return files[path]?.suppresses(finding.rule, atLine: finding.location.line) == true
            || (path.hasPrefix(prefix) && ignoreFile.ignores(finding, at: String(path.dropFirst(prefix.count))))
    }
}
