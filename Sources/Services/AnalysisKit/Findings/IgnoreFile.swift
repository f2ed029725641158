import Glibc

/// The entries of `.amasignore`: fingerprints, and gitignore-style paths that may be followed by rule ids.
public struct IgnoreFile: Sendable {
    public static let name: String = ".amasignore"

    private struct Entry: Sendable {
        /// One glob per path component; `**` stands for any number of components.
        var globs: [String]
        var isDirectoryOnly: Bool
        var isNegated: Bool
        /// Globs for rule ids; empty for all rules.
        var rules: [String]
    }

    private var entries: [Entry] = []
    private var fingerprints: Set<String> = []

    public init(_ bytes: [UInt8]) {
        let text: ArraySlice<UInt8> = bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        for line in text.split(separator: Ascii.newline) {
            let words: [String] = Array(Self.words(of: line).prefix { !$0.hasPrefix("#") })
            guard let first = words.first else { continue }
            if first.utf8.count == 16, first.allSatisfy(\.isHexDigit) {
                fingerprints.insert(first.lowercased())
                continue
            }
            let pattern: Substring = first.dropFirst(first.hasPrefix("!") ? 1 : 0)
            var globs: [String] = pattern.split(separator: "/").map(String.init)
            guard !globs.isEmpty else { continue }
            // As in git, only a slash before the end ties a pattern to the root.
            if !pattern.dropLast().contains("/") { globs.insert("**", at: 0) }
            if globs.last == "**" { globs[globs.count - 1] = "*" }
            entries.append(
                Entry(
                    globs: globs, isDirectoryOnly: pattern.hasSuffix("/"), isNegated: first.hasPrefix("!"),
                    rules: words.dropFirst().flatMap { $0.split(separator: ",") }.map(String.init)))
        }
    }

    /// - Parameter path: relative to the target. The last entry that matches decides.
    public func ignores(_ finding: Finding, at path: String) -> Bool {
        fingerprints.contains(finding.fingerprint) || ignores(path, rule: finding.rule)
    }

    /// Without a rule, this reads the entries as those of a `.gitignore`.
    public func ignores(_ path: String, rule: String = "") -> Bool {
        guard !entries.isEmpty else { return false }
        let components: [String] = path.split(separator: "/").map(String.init)
        let entry: Entry? = entries.last { entry in
            (entry.rules.isEmpty || entry.rules.contains { fnmatch($0, rule, 0) == 0 })
                && Self.matches(entry, components)
        }
        return entry?.isNegated == false
    }

    /// Whether the entry names the file or one of its directories.
    private static func matches(_ entry: Entry, _ components: [String]) -> Bool {
        // The numbers of leading components that the globs so far can match.
        var lengths: [Int] = [0]
        for glob in entry.globs {
            guard let shortest = lengths.first else { return false }
            lengths =
                glob == "**"
                ? Array(shortest...components.count)
                : lengths.filter { $0 < components.count && fnmatch(glob, components[$0], 0) == 0 }.map { $0 + 1 }
        }
        return lengths.contains { !entry.isDirectoryOnly || $0 < components.count }
    }

    /// Splits at white space that no backslash escapes.
    private static func words(of line: ArraySlice<UInt8>) -> [String] {
        var previous: UInt8 = 0
        return line.split { byte in
            defer { previous = byte }
            return Ascii.isSpace(byte) && previous != Ascii.backslash
        }.map { String(decoding: $0, as: UTF8.self) }
    }
}
