extension Finding {
    /// Findings at the start of a ranked list, among which a rule appears at most `repeatsInHead` times.
    public static let headCount: Int = 15
    public static let repeatsInHead: Int = 3
    private static let linesOfOneCause = 20

    /// Whether the finding is in product code, or in the kind of file that its rule is about.
    public var isRelevant: Bool {
        switch role {
        case .product: true
        case .test: family == "test"
        case .documentation: ["documentation", "markdown", "readme", "changelog", "api"].contains(family)
        case .example: family == "api"
        case .generated, .vendored: false
        }
    }

    private var family: Substring { rule.prefix { $0 != "." } }

    /// Sets the role. A finding that is not relevant there is at most of medium severity.
    public mutating func assign(_ role: FileRole) {
        self.role = role
        if !isRelevant { severity = max(severity, .medium) }
    }

    /// The order in which findings are shown and kept: relevant ones first, each part by severity and with a varied head.
    public static func ranked(_ findings: [Finding]) -> [Finding] {
        let sorted: [Finding] = bySeverity(findings)
        if sorted.allSatisfy(\.isRelevant) { return varied(sorted) }
        return varied(sorted.filter(\.isRelevant)) + varied(sorted.filter { !$0.isRelevant })
    }

    /// The most severe first, then what an outsider can reach, then the most certain, then by location.
    public static func bySeverity(_ findings: [Finding]) -> [Finding] {
        findings.indices.sorted { findings[$0].precedes(findings[$1]) }.map { findings[$0] }
    }

    private func precedes(_ other: Finding) -> Bool {
        if severity != other.severity { return severity < other.severity }
        if isReachable != other.isReachable { return isReachable }
        if certainty != other.certainty { return certainty.weight > other.certainty.weight }
        if location.path != other.location.path {
            return location.path.utf8.lexicographicallyPrecedes(other.location.path.utf8)
        }
        if location.line != other.location.line { return location.line < other.location.line }
        return id.utf8.lexicographicallyPrecedes(other.id.utf8)
    }

    /// Whether one change probably resolves both weaknesses. Two reachable ones must be close to each other for that.
    public func sharesCause(with other: Finding) -> Bool {
        guard cwe != nil, rule == other.rule else { return false }
        let isNear = !isReachable || abs(location.line - other.location.line) <= Self.linesOfOneCause
        return location.path == other.location.path ? isNear : evidence == other.evidence && !evidence.isEmpty
    }

    /// Moves the first findings of each rule to the front, one for each cause. The head is short, so that severe repeats are not cut off.
    private static func varied(_ sorted: [Finding]) -> [Finding] {
        guard sorted.count > 1 else { return sorted }
        var groups: [[Finding]] = []
        var rest: [Finding] = []
        var taken: [String: Int] = [:]
        var count: Int = 0
        for finding in sorted {
            guard count < headCount, finding.severity != .info, taken[finding.rule, default: 0] < repeatsInHead,
                !groups.joined().contains(where: finding.sharesCause)
            else {
                rest.append(finding)
                continue
            }
            taken[finding.rule, default: 0] += 1
            count += 1
            let group = groups.firstIndex {
                $0[0].rule == finding.rule && $0[0].severity == finding.severity
                    && $0[0].isReachable == finding.isReachable
            }
            if let group {
                groups[group].append(finding)
            } else {
                groups.append([finding])
            }
        }
        return groups.flatMap(\.self) + rest
    }
}
