import AnalysisKit

extension MetricLint {
    /// Endings of names in units that are not the base unit, which stands behind them.
    private static let otherUnits: [Substring: String] = [
        "milliseconds": "seconds", "millis": "seconds", "ms": "seconds", "microseconds": "seconds", "us": "seconds",
        "nanoseconds": "seconds", "ns": "seconds", "minutes": "seconds", "hours": "seconds", "days": "seconds",
        "kilobytes": "bytes", "kb": "bytes", "kib": "bytes", "megabytes": "bytes", "mb": "bytes", "mib": "bytes",
        "gigabytes": "bytes", "gb": "bytes", "gib": "bytes", "percent": "ratio", "percentage": "ratio",
        "pct": "ratio", "fahrenheit": "celsius",
    ]

    /// How a metric is called and described.
    func names(_ family: MetricFamily) -> [Finding] {
        guard !family.isFromLibrary, !family.samples.isEmpty else { return [] }
        let name = family.name
        var findings: [Finding] = []
        if family.type == nil { findings.append(finding(MetricRules.noType, family, name)) }
        if (family.help ?? "").isEmpty { findings.append(finding(MetricRules.noHelp, family, name)) }

        let isTotal = family.samples.allSatisfy { $0.name.hasSuffix("_total") || $0.name.hasSuffix("_created") }
        if family.type == .counter, !isTotal { findings.append(finding(MetricRules.counterName, family, name)) }
        if let type = family.type, ![.counter, .untyped, .unknown].contains(type), name.hasSuffix("_total") {
            findings.append(finding(MetricRules.gaugeTotal, family, "\(name) is a \(type.rawValue)"))
        }

        let words = name.split(separator: "_").filter { $0 != "total" }
        if let word = words.last, let base = Self.otherUnits[word] {
            findings.append(finding(MetricRules.unit, family, "\(name) is not in \(base)"))
        } else if let word = words.last, ["duration", "latency", "elapsed", "uptime"].contains(word) {
            findings.append(finding(MetricRules.noUnit, family, name))
        }

        let isCamelCase =
            !name.contains("_") && name.contains(where: \.isUppercase) && name.contains(where: \.isLowercase)
        let namesType = ["_counter", "_gauge", "_histogram", "_summary"].contains(where: name.hasSuffix)
        if name.contains(":") || isCamelCase || namesType { findings.append(finding(MetricRules.name, family, name)) }
        return findings
    }
}
