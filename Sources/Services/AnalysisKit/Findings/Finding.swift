import TextEncoding

/// Something that a tool saw and that a person may want to act on, with the evidence it was read from.
public struct Finding: Sendable, Hashable, Codable {
    /// Stable over runs: made from the rule, the path and the evidence, not from the line number, so that a finding
    /// keeps its id while code above it moves.
    public var id: String
    /// The rule that saw it, such as `dangerous.python.eval`.
    public var rule: String
    public var severity: Severity
    public var certainty: Certainty
    public var title: String
    public var description: String
    public var location: Location
    /// The text it was read from, cut to its limit, secrets masked.
    public var evidence: String
    public var remediation: String
    /// The weakness in the Common Weakness Enumeration, such as `CWE-95`.
    public var cwe: String?
    /// The role of the file that the finding is in.
    public var role: FileRole
    /// Like `id`, but also independent of where the target is located. Empty in results of older versions.
    public var fingerprint: String
    /// Why a model thinks that the finding is wrong. It changes neither the severity nor the counts.
    public var doubt: String?
    /// Whether someone outside is known to reach it. Only the ranking uses it, so it is not stored.
    public var isReachable = false

    private enum CodingKeys: String, CodingKey {
        case id, rule, severity, certainty, title, description, location, evidence, remediation, cwe, role, fingerprint
        case doubt
    }

    /// The rule of the findings that a model has added.
    public static let modelRule = "model.review"

    public init(
        id: String, rule: String, severity: Severity, certainty: Certainty, title: String, description: String,
        location: Location, evidence: String, remediation: String, cwe: String? = nil, role: FileRole = .product,
        fingerprint: String = ""
    ) {
        self.id = id
        self.rule = rule
        self.severity = severity
        self.certainty = certainty
        self.title = title
        self.description = description
        self.location = location
        self.evidence = evidence
        self.remediation = remediation
        self.cwe = cwe
        self.role = role
        self.fingerprint = fingerprint
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        id = try container.decode(String.self, forKey: .id)
        rule = try container.decode(String.self, forKey: .rule)
        severity = try container.decode(Severity.self, forKey: .severity)
        certainty = try container.decode(Certainty.self, forKey: .certainty)
        title = try container.decode(String.self, forKey: .title)
        description = try container.decode(String.self, forKey: .description)
        location = try container.decode(Location.self, forKey: .location)
        evidence = try container.decode(String.self, forKey: .evidence)
        remediation = try container.decode(String.self, forKey: .remediation)
        cwe = try container.decodeIfPresent(String.self, forKey: .cwe)
        role = try container.decodeIfPresent(FileRole.self, forKey: .role) ?? .product
        fingerprint = try container.decodeIfPresent(String.self, forKey: .fingerprint) ?? ""
        doubt = try container.decodeIfPresent(String.self, forKey: .doubt)
    }
}

/// How bad a finding is if it is true.
public enum Severity: String, Sendable, Hashable, Codable, CaseIterable, Comparable, CodingKeyRepresentable {
    case critical, high, medium, low, info

    /// 0 is the worst.
    var rank: Int {
        switch self {
        case .critical: 0
        case .high: 1
        case .medium: 2
        case .low: 3
        case .info: 4
        }
    }

    /// A lesser value is a worse finding, so that an ascending sort puts the worst first.
    public static func < (left: Severity, right: Severity) -> Bool { left.rank < right.rank }
}

/// How a finding was established, and so how far it can be trusted.
public enum Certainty: String, Sendable, Hashable, Codable, CaseIterable {
    /// Counted or parsed: true of the text as it stands.
    case measured
    /// A named construct in code, not in a string or comment.
    case likely
    /// A heuristic, such as entropy.
    case possible

    /// The share of such findings that is expected to hold, as `Scores` weighs it.
    public var weight: Double {
        switch self {
        case .measured: 1.0
        case .likely: 0.85
        case .possible: 0.6
        }
    }
}

/// Where a finding was read: a path as a task's `target` would name it, and a line counted from 1.
public struct Location: Sendable, Hashable, Codable, CustomStringConvertible {
    public var path: String
    public var line: Int
    /// The way to a value inside a document that stands on one line (RFC 6901); empty for a server or a page as a
    /// whole.
    public var pointer: String?

    public init(path: String, line: Int, pointer: String? = nil) {
        self.path = path
        self.line = line
        self.pointer = pointer
    }

    /// As people read it: `a/b.swift:12`, `openapi.json#/paths/~1orders`, `https://example.org/`.
    public var description: String {
        if let pointer, !pointer.isEmpty { return "\(path)#\(pointer)" }
        let isWhole = line == 1 && (pointer != nil || path.contains("://"))
        return isWhole ? path : "\(path):\(line)"
    }
}

extension Finding {
    /// Gives each finding its id: rule and a 64-bit hash of path and evidence; equal ones are told apart by their order.
    public static func withIDs(_ findings: [Finding]) -> [Finding] {
        var seen: [String: Int] = [:]
        return findings.map { finding in
            var named = finding
            let hash = ByteHash.of("\(finding.rule)\u{0}\(finding.location.path)\u{0}\(finding.evidence)")
            let base = "\(finding.rule)-\(Hexadecimal.text(hash))"
            let ordinal = seen[base, default: 0]
            seen[base] = ordinal + 1
            named.id = ordinal == 0 ? base : "\(base)-\(ordinal + 1)"
            return named
        }
    }
}
