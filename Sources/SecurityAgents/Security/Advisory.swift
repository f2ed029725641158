import AnalysisKit
import CodeAgents
import JSON

/// A known vulnerability of packages, as the OSV format describes it (<https://ossf.github.io/osv-schema/>).
struct Advisory: Sendable, Hashable {
    let id: String
    let summary: String
    let severity: Severity
    let affected: [Affected]

    struct Affected: Sendable, Hashable {
        let ecosystem: String
        let name: String
        /// Each from a version on, up to the one that is given, itself included or not; nil: to this day.
        let ranges: [Range]
        let versions: Set<String>
    }

    struct Range: Sendable, Hashable {
        var introduced: PackageVersion
        var fixed: PackageVersion?
        var lastAffected: PackageVersion?

        func contains(_ version: PackageVersion) -> Bool {
            guard version >= introduced else { return false }
            if let fixed { return version < fixed }
            if let lastAffected { return version <= lastAffected }
            return true
        }
    }

    /// Nil for what is no record of that format, and for one that was withdrawn.
    init?(_ record: JSONValue) {
        guard let id = record["id"]?.stringValue, record["withdrawn"]?.stringValue == nil,
            let affected = record["affected"]?.arrayValue
        else { return nil }
        self.id = id
        summary = record["summary"]?.stringValue ?? record["details"]?.stringValue?.shortened(toBytes: 200) ?? ""
        severity = Self.severity(of: record)
        self.affected = affected.compactMap(Affected.init)
    }

    /// What the database says in a word; else high, for nobody has looked.
    private static func severity(of record: JSONValue) -> Severity {
        switch record["database_specific"]?["severity"]?.stringValue?.uppercased() {
        case "CRITICAL": .critical
        case "MODERATE", "MEDIUM": .medium
        case "LOW": .low
        default: .high
        }
    }
}

extension Advisory.Affected {
    init?(_ value: JSONValue) {
        guard let ecosystem = value["package"]?["ecosystem"]?.stringValue,
            let name = value["package"]?["name"]?.stringValue
        else { return nil }
        self.ecosystem = ecosystem
        self.name = name
        versions = Set((value["versions"]?.arrayValue ?? []).compactMap(\.stringValue))
        // Ranges of commits say nothing about versions.
        ranges = (value["ranges"]?.arrayValue ?? []).filter { $0["type"]?.stringValue != "GIT" }.flatMap(Self.ranges)
    }

    /// Events come in any order; each introduction lasts until the next end.
    private static func ranges(_ range: JSONValue) -> [Advisory.Range] {
        var events: [(version: PackageVersion, kind: String)] = []
        for event in range["events"]?.arrayValue ?? [] {
            for kind in ["introduced", "fixed", "last_affected"] {
                if let text = event[kind]?.stringValue { events.append((PackageVersion(text), kind)) }
            }
        }
        events.sort { $0.version < $1.version }
        var ranges: [Advisory.Range] = []
        for event in events {
            switch event.kind {
            case "introduced": ranges.append(Advisory.Range(introduced: event.version))
            case "fixed": if !ranges.isEmpty { ranges[ranges.count - 1].fixed = event.version }
            default: if !ranges.isEmpty { ranges[ranges.count - 1].lastAffected = event.version }
            }
        }
        return ranges
    }

    func concerns(_ dependency: Dependency) -> Bool {
        dependency.ecosystem.names.contains(ecosystem)
            && (name == dependency.name || normalised(name) == normalised(dependency.name))
    }

    func contains(_ version: String) -> Bool {
        versions.contains(version) || ranges.contains { $0.contains(PackageVersion(version)) }
    }

    /// Swift packages are named by their repository, and Python takes `a_b` for `A-b`.
    private func normalised(_ name: String) -> String {
        let last = ecosystem == "SwiftURL" ? name.split(separator: "/").last.map(String.init) ?? name : name
        return last.lowercased().replacing("_", with: "-").replacing(".git", with: "")
    }
}

extension Dependency.Ecosystem {
    /// What the OSV format calls it.
    fileprivate var names: [String] {
        switch self {
        case .swift: ["SwiftURL"]
        case .npm: ["npm"]
        case .python: ["PyPI"]
        case .go: ["Go"]
        case .cargo: ["crates.io"]
        case .maven: ["Maven"]
        }
    }
}

/// A version by its numbers; what follows a hyphen comes before the version itself (Semantic Versioning 2.0, §11), and so do Python's
/// `1.0rc1` and its like.
struct PackageVersion: Sendable, Hashable, Comparable {
    private let numbers: [UInt64]
    private let preview: [String]

    private static let previews: Set<String> = ["a", "alpha", "b", "beta", "c", "rc", "dev", "pre", "preview"]

    init(_ text: String) {
        let plain = (text.hasPrefix("v") ? text.dropFirst() : text[...]).prefix { $0 != "+" }
        let digits = plain.prefix { $0.isWholeNumber || $0 == "." }
        var numbers = digits.split(separator: ".").map { UInt64($0) ?? 0 }
        while numbers.last == 0 { numbers.removeLast() }
        self.numbers = numbers
        let rest = plain.dropFirst(digits.count)
        let isPreview = rest.hasPrefix("-") || Self.previews.contains(rest.prefix(while: \.isLetter).lowercased())
        preview = isPreview ? rest.split { $0 == "-" || $0 == "." }.map(String.init) : []
    }

    static func < (left: PackageVersion, right: PackageVersion) -> Bool {
        if left.numbers != right.numbers { return left.numbers.lexicographicallyPrecedes(right.numbers) }
        if left.preview.isEmpty || right.preview.isEmpty { return !left.preview.isEmpty && right.preview.isEmpty }
        for (left, right) in zip(left.preview, right.preview) where left != right {
            switch (UInt64(left), UInt64(right)) {
            case (let left?, let right?): return left < right
            case (_?, nil): return true
            case (nil, _?): return false
            case (nil, nil): return left < right
            }
        }
        return left.preview.count < right.preview.count
    }
}
