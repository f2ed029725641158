import AnalysisKit
import CodeAgents
import JSON

/// A known vulnerability of one package, from a record in the OSV format (<https://ossf.github.io/osv-schema/>).
struct Advisory: Sendable {
    struct Package: Sendable, Hashable {
        let ecosystem: Dependency.Ecosystem
        /// In the spelling that the ecosystem compares.
        let name: String

        init(_ ecosystem: Dependency.Ecosystem, _ name: String) {
            self.ecosystem = ecosystem
            switch ecosystem {
            case .python: self.name = name.lowercased().split { "-_.".contains($0) }.joined(separator: "-")
            case .swift: self.name = Manifest.packageName(name).lowercased()
            case .cargo: self.name = name.lowercased().replacing("_", with: "-")
            case .npm, .go, .maven: self.name = name
            }
        }
    }

    private struct Event {
        /// In the order in which events at the same version apply.
        enum Kind: String, CaseIterable {
            case fixed, introduced
            case lastAffected = "last_affected"
        }

        var kind: Kind
        var text: String
        /// Nil for `introduced: 0`, which precedes every version.
        var version: PackageVersion?
    }

    let id: String
    /// The ids of the same vulnerability in other databases.
    let aliases: [String]
    let summary: String
    let package: Package
    /// The CVSS base score, if the record has a version 3 vector.
    let score: Double?
    /// Nil if the record has neither such a vector nor a label.
    let severity: Severity?
    private let ranges: [JSONValue]
    private let versions: [String]

    private static let ecosystems: [String: Dependency.Ecosystem] = [
        "SwiftURL": .swift, "npm": .npm, "PyPI": .python, "Go": .go, "crates.io": .cargo, "Maven": .maven,
    ]
    private static let labels: [String: Severity] = [
        "CRITICAL": .critical, "HIGH": .high, "MODERATE": .medium, "MEDIUM": .medium, "LOW": .low,
    ]

    /// One advisory for each affected package of a supported ecosystem; nil if the value is not an OSV record or
    /// was withdrawn.
    static func all(in record: JSONValue) -> [Advisory]? {
        guard let id = record["id"]?.stringValue, record["withdrawn"]?.stringValue == nil else { return nil }
        return record["affected"]?.arrayValue?.compactMap { Advisory(id: id, record: record, affected: $0) }
    }

    private init?(id: String, record: JSONValue, affected: JSONValue) {
        guard let ecosystem = affected["package"]?["ecosystem"]?.stringValue.flatMap({ Self.ecosystems[$0] }),
            let name = affected["package"]?["name"]?.stringValue
        else { return nil }
        self.id = id
        aliases = (record["aliases"]?.arrayValue ?? []).compactMap(\.stringValue)
        summary = record["summary"]?.stringValue ?? record["details"]?.stringValue?.shortened(toBytes: 200) ?? ""
        package = Package(ecosystem, name)
        let vectors = [affected, record].flatMap { $0["severity"]?.arrayValue ?? [] }
        score = vectors.compactMap { $0["score"]?.stringValue.flatMap(CVSS.baseScore) }.first
        let label = record["database_specific"]?["severity"] ?? affected["ecosystem_specific"]?["severity"]
        severity = score.map(CVSS.severity) ?? label?.stringValue.flatMap { Self.labels[$0.uppercased()] }
        versions = (affected["versions"]?.arrayValue ?? []).compactMap(\.stringValue)
        // Ranges of commits say nothing about versions.
        ranges = (affected["ranges"]?.arrayValue ?? []).filter { $0["type"]?.stringValue != "GIT" }
    }

    func affects(_ version: PackageVersion) -> Bool {
        let isInRange = ranges.contains { range in
            var isAffected = false
            for event in events(of: range) {
                if let bound = event.version, event.kind == .lastAffected ? version <= bound : version < bound { break }
                isAffected = event.kind == .introduced
            }
            return isAffected
        }
        return isInRange || versions.contains { PackageVersion($0, package.ecosystem) == version }
    }

    /// The lowest fixed version above the given one.
    func fix(for version: PackageVersion) -> String? {
        ranges.flatMap(events).filter { $0.kind == .fixed }
            .compactMap { event in event.version.map { (version: $0, text: event.text) } }
            .filter { $0.version > version }.min { $0.version < $1.version }?.text
    }

    /// In ascending order; a record may list them in any.
    private func events(of range: JSONValue) -> [Event] {
        let listed = range["events"]?.arrayValue ?? []
        let events = Event.Kind.allCases.flatMap { kind in
            listed.compactMap { $0[kind.rawValue]?.stringValue }.map { text in
                let isStart = kind == .introduced && text == "0"
                return Event(kind: kind, text: text, version: isStart ? nil : PackageVersion(text, package.ecosystem))
            }
        }
        return events.sorted { left, right in
            guard let second = right.version else { return false }
            return left.version.map { $0 < second } ?? true
        }
    }
}
