import CodeAgents

/// A version, ordered by the rules of its ecosystem: PEP 440, Maven's version order, or Semantic Versioning.
struct PackageVersion: Sendable, Comparable {
    /// One component of the sort key. Components compare by rank, then by number, then by text.
    private struct Part: Comparable {
        var rank: Int
        var number: UInt64 = 0
        var text = ""

        static func < (left: Part, right: Part) -> Bool {
            (left.rank, left.number, left.text) < (right.rank, right.number, right.text)
        }

        /// What a shorter version is padded with: the number 0, or the qualifier of a release.
        static let padding = Part(rank: 0)
    }

    /// Compared group by group.
    private let groups: [[Part]]

    init(_ text: String, _ ecosystem: Dependency.Ecosystem) {
        switch ecosystem {
        case .python: groups = Self.python(text.lowercased())
        case .maven: groups = [Self.maven(text.lowercased())]
        case .npm, .go, .cargo, .swift: groups = Self.semantic(text)
        }
    }

    static func < (left: PackageVersion, right: PackageVersion) -> Bool {
        for (left, right) in zip(left.groups, right.groups) {
            for index in 0..<max(left.count, right.count) {
                let first = index < left.count ? left[index] : .padding
                let second = index < right.count ? right[index] : .padding
                if first != second { return first < second }
            }
        }
        return false
    }

    static func == (left: PackageVersion, right: PackageVersion) -> Bool { !(left < right) && !(right < left) }

    private static func number(_ digits: Substring) -> UInt64 { digits.isEmpty ? 0 : UInt64(digits) ?? .max }

    private static func numbers(_ text: Substring) -> [Part] {
        text.split(separator: ".").map { Part(rank: 0, number: number($0)) }
    }

    /// Go's pseudo-versions are pre-releases, and `+incompatible` is build metadata.
    private static func semantic(_ text: String) -> [[Part]] {
        let version = text.drop { $0 == "v" }.prefix { $0 != "+" }
        let release = version.prefix { $0.isWholeNumber || $0 == "." }
        let identifiers = version.dropFirst(release.count).drop { $0 == "-" }.split(separator: ".").map { identifier in
            UInt64(identifier).map { Part(rank: 1, number: $0) } ?? Part(rank: 2, text: String(identifier))
        }
        return [numbers(release), identifiers.isEmpty ? [] : [Part(rank: -1)] + identifiers]
    }

    /// Epoch, release, pre-release, post-release and development release. A local version is ignored.
    private static func python(_ text: String) -> [[Part]] {
        var rest = text.drop { $0 == "v" }.prefix { $0 != "+" }
        var epoch: [Part] = []
        if let mark = rest.firstIndex(of: "!") {
            epoch = numbers(rest[..<mark])
            rest = rest[mark...].dropFirst()
        }
        let release = rest.prefix { $0.isWholeNumber || $0 == "." }
        rest = rest.dropFirst(release.count)
        var (pre, post, development): ([Part], [Part], [Part]) = ([], [], [])
        while !rest.isEmpty {
            let label = rest.drop { !$0.isLetter && !$0.isWholeNumber }.prefix(while: \.isLetter)
            let digits = rest[label.endIndex...].drop { !$0.isLetter && !$0.isWholeNumber }
                .prefix(while: \.isWholeNumber)
            rest = rest[digits.endIndex...]
            let value = number(digits)
            switch label {
            case "a", "alpha": pre = [Part(rank: -3, number: value)]
            case "b", "beta": pre = [Part(rank: -2, number: value)]
            case "c", "rc", "pre", "preview": pre = [Part(rank: -1, number: value)]
            case "dev": development = [Part(rank: -1, number: value)]
            default: post = [Part(rank: 1, number: value)]
            }
        }
        // `1.0.dev1` precedes `1.0a1`.
        if pre.isEmpty, post.isEmpty, !development.isEmpty { pre = [Part(rank: -4)] }
        return [epoch, numbers(release), pre, post, development]
    }

    private static let mavenQualifiers: [Substring: Int] = [
        "alpha": -5, "beta": -4, "milestone": -3, "rc": -2, "cr": -2, "snapshot": -1, "ga": 0, "final": 0, "release": 0,
        "sp": 1,
    ]

    /// Known qualifiers sort before unknown ones, those before `-1`, and that before `.1`.
    private static func maven(_ text: String) -> [Part] {
        var parts: [Part] = []
        var rest = text[...]
        var followsDot = true
        /// Zeros before a qualifier or a hyphen do not count: `1.0.0-rc1` equals `1-rc1`.
        func trim() {
            while let last = parts.last, last == .padding || last == Part(rank: 4) { parts.removeLast() }
        }
        while let first = rest.first {
            if first == "." || first == "-" {
                followsDot = first == "."
                rest = rest.dropFirst()
                continue
            }
            let token = rest.prefix { $0 != "." && $0 != "-" && $0.isWholeNumber == first.isWholeNumber }
            rest = rest.dropFirst(token.count)
            if !first.isWholeNumber || !followsDot { trim() }
            if first.isWholeNumber {
                let value = number(token)
                parts.append(
                    followsDot ? Part(rank: 4, number: value) : value == 0 ? .padding : Part(rank: 3, number: value))
            } else {
                let short: [Substring: Int] = rest.first?.isWholeNumber == true ? ["a": -5, "b": -4, "m": -3] : [:]
                let rank = mavenQualifiers[token] ?? short[token]
                parts.append(rank.map { Part(rank: $0) } ?? Part(rank: 2, text: String(token)))
            }
            followsDot = false
        }
        trim()
        return parts
    }
}
