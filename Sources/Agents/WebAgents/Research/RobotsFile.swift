import AnalysisKit
import TextEncoding

/// What a site asks of crawlers in its `robots.txt` (RFC 9309).
public struct RobotsFile: Sendable {
    public struct PathRule: Sendable, Hashable {
        public var allows: Bool
        /// A beginning of paths; `*` is any text, `$` the end.
        public var pattern: String
        public var line: Int
    }

    public struct Group: Sendable {
        /// In lower case.
        public var agents: [String]
        public var rules: [PathRule] = []
    }

    public struct Fault: Sendable {
        public var line: Int
        public var text: String
        public var kind: Kind

        public enum Kind: Sendable { case unknownField, ruleWithoutAgent, relativePath }
    }

    public private(set) var groups: [Group] = []
    public private(set) var sitemaps: [(address: String, line: Int)] = []
    public private(set) var faults: [Fault] = []

    /// Crawlers read so many bytes at least, and may stop there (section 2.5).
    public static let readBytes = 500 * 1024

    /// By which the tools of this room are addressed: the name that they send as User-Agent.
    public static let ownAgent = "amas"

    /// In use beside the four of the standard, by some search engines.
    private static let otherFields: Set<String> = [
        "clean-param", "content-signal", "content-usage", "crawl-delay", "host", "license", "noindex", "request-rate",
        "visit-time",
    ]

    public init(_ bytes: [UInt8]) {
        var text = String(decoding: bytes.prefix(Self.readBytes), as: UTF8.self)
        if text.hasPrefix("\u{FEFF}") { text.removeFirst() }
        var isNaming = false
        for (place, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let plain = line.prefix { $0 != "#" }.trimmed
            guard !plain.isEmpty else { continue }
            let (field, value) = plain.halves(at: ":").map { ($0.0.trimmed.lowercased(), $0.1.trimmed) } ?? ("", "")
            if field == "user-agent" {
                // Names that follow each other share their rules.
                if !isNaming { groups.append(Group(agents: [])) }
                groups[groups.count - 1].agents.append(value.lowercased())
            } else if field == "sitemap" {
                sitemaps.append((value, place + 1))
            } else if field == "allow" || field == "disallow" {
                read(PathRule(allows: field == "allow", pattern: value, line: place + 1), plain)
            } else if !Self.otherFields.contains(field) {
                faults.append(Fault(line: place + 1, text: plain, kind: .unknownField))
            }
            if field != "sitemap" { isNaming = field == "user-agent" }
        }
    }

    private mutating func read(_ rule: PathRule, _ text: String) {
        if groups.isEmpty {
            faults.append(Fault(line: rule.line, text: text, kind: .ruleWithoutAgent))
        } else if rule.pattern.isEmpty || rule.pattern.hasPrefix("/") || rule.pattern.hasPrefix("*") {
            groups[groups.count - 1].rules.append(rule)
        } else {
            faults.append(Fault(line: rule.line, text: text, kind: .relativePath))
        }
    }
}

// MARK: Obeying

extension RobotsFile {
    /// The rules for one crawler: those that name it, else those for all.
    public func rules(for agent: String) -> [PathRule] {
        let own = groups.filter { $0.agents.contains(agent) }
        return (own.isEmpty ? groups.filter { $0.agents.contains("*") } : own).flatMap(\.rules)
    }

    /// Whether a crawler may ask for a path. The longest rule that fits decides; of equal ones that which allows.
    public func allows(_ pathAndQuery: String, for agent: String) -> Bool {
        let path = Array(pathAndQuery.utf8)
        let fitting = rules(for: agent).filter { !$0.pattern.isEmpty && Self.matches(Array($0.pattern.utf8), path) }
        let longest = fitting.map(\.pattern.utf8.count).max()
        return longest == nil || fitting.contains { $0.allows && $0.pattern.utf8.count == longest }
    }

    static func matches(_ pattern: [UInt8], _ path: [UInt8]) -> Bool {
        let endsThere = pattern.last == Ascii.dollar
        let pieces = (endsThere ? pattern.dropLast() : pattern[...])
            .split(separator: Ascii.star, omittingEmptySubsequences: false).map { Array($0) }
        guard path.starts(with: pieces[0]) else { return false }
        var rest = path.dropFirst(pieces[0].count)
        for (place, piece) in pieces.enumerated().dropFirst() {
            if endsThere, place == pieces.count - 1 { return rest.suffix(piece.count) == piece[...] }
            guard !piece.isEmpty else { continue }
            guard let start = ByteSearch.first(piece, in: rest) else { return false }
            rest = rest.dropFirst(start + piece.count)
        }
        return !endsThere || rest.isEmpty
    }
}
