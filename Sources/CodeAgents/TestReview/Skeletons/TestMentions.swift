import AgentRuntime
import AnalysisKit

/// The names that the tests of a project use: in code, and in strings, where a test may patch or call by name.
struct TestMentions {
    private var names: Set<UInt64> = []
    /// Files that were looked at.
    private(set) var files = 0

    /// Those of the target; where it has no tests, those of the rest of its work tree: the tests of a part often stand elsewhere.
    init(around sources: Sources) throws(AgentError) {
        take(sources.files)
        guard files == 0, let path = sources.tree.path, let top = GitLog.workTree(of: path), top != path.real,
            let workspace = try? Workspace(roots: [path.root])
        else { return }
        take(try SourceReader.read(top, in: workspace, limits: sources.limits, interrupt: sources.interrupt).files)
    }

    private mutating func take(_ files: [SourceFile]) {
        for file in files {
            let hasInlineTests = file.language == .rust && ByteSearch.contains("#[cfg(test)]", in: file.bytes)
            if file.language.isProgramming, file.isTest || hasInlineTests { take(file) }
        }
    }

    private mutating func take(_ file: SourceFile) {
        files += 1
        for token in file.tokens {
            switch token.kind {
            case .name, .string, .interpolation: break
            case .number, .pattern, .comment, .sign, .directive: continue
            }
            var hash = ByteHash.start
            var isEmpty = true
            for byte in file.bytes[token.start..<token.end] {
                if Ascii.isName(byte) {
                    hash = ByteHash.add(byte, to: hash)
                    isEmpty = false
                } else if !isEmpty {
                    names.insert(hash)
                    (hash, isEmpty) = (ByteHash.start, true)
                }
            }
            if !isEmpty { names.insert(hash) }
        }
    }

    func contains(_ name: String) -> Bool { names.contains(ByteHash.of(name)) }
}
