import AnalysisKit

/// Puts the findings of other linters on the scale of the built-in ones.
enum LinterSeverity {
    static let ofLevel: [String: Severity] = [
        "error": .high, "warning": .medium, "note": .low, "info": .low, "style": .info, "none": .info,
    ]

    /// Ruff reports everything as an error, and the others' levels mix faults with advice. A code that ends in `*` is a
    /// prefix, and the first match decides. Calls of a shell or of `eval` are left to the built-in rules, which follow
    /// the origin of their arguments.
    private static let overrides: [String: KeyValuePairs<Severity, String>] = [
        "ruff": [
            .high: "invalid-syntax E9* F50* F52* F70* F821 F822 F823 F901 B002 B016 B030 S501",
            .info: "PLE0101",
            .medium: """
            F601 F602 F63* PLE* B003 B004 B005 B012 B015 B021 B022 B025 B029 B031 B032 B034 B035 ASYNC21* \
            ASYNC22* ASYNC251 S103 S113 S201 S202 S304 S305 S306 S323 S502 S503 S505 S506 S507
            """,
            .low: "B019 E722 RUF006",
            .info: "*",
        ],
        "shellcheck": [
            .medium: """
            SC2024 SC2050 SC2069 SC2114 SC2115 SC2156 SC2183 SC2193 SC2194 SC2215 SC2216 SC2217 SC2232 \
            SC2288 SC2320 SC3010 SC3011 SC3014 SC3020 SC3030 SC3046
            """,
            .low: "SC2068 SC2164",
            .info: "SC1008 SC1071 SC1087 SC2045 SC2145 SC2148 SC2199",
        ],
        "semgrep": [
            .medium: "list-modify-while-iterate open-redirect path-traversal-*",
            .low: "default-mutable-*",
            .info: "dangerous-subprocess-use-*",
        ],
    ]

    /// The bands of CVSS.
    static func ofScore(_ score: Double) -> Severity {
        score >= 9 ? .critical : score >= 7 ? .high : score >= 4 ? .medium : .low
    }

    /// Adjusts a level by the categories in a rule's ID and by its confidence. Rules that have neither keep their level.
    static func adjusted(_ level: Severity, categories: Set<Substring>, confidence: String?) -> Severity {
        let isAdvice = !categories.isDisjoint(with: [
            "best-practice", "maintainability", "compatibility", "performance", "correctness",
        ])
        // An audit rule marks every use of a risky function, including the safe ones.
        if isAdvice || confidence == "low" || categories.contains("audit") && confidence == "medium" { return .info }
        guard confidence == "medium", level != .critical else { return level }
        return level == .high ? .medium : .info
    }

    /// - Parameter rule: `TOOL.CODE`
    static func of(_ rule: String, reported: Severity) -> Severity {
        let tool = String(rule.prefix { $0 != "." })
        guard let table = overrides[tool] else { return reported }
        let code = rule.dropFirst(tool.count + 1)
        let match = table.first { _, patterns in
            patterns.split(separator: " ").contains { $0.last == "*" ? code.hasPrefix($0.dropLast()) : code == $0 }
        }
        return match?.key ?? (tool == "shellcheck" && reported != .high ? .info : reported)
    }
}
