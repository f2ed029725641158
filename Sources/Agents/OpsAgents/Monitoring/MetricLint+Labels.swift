import AnalysisKit

extension MetricLint {
    /// Values of one form, and how many of them make a label unbounded.
    private static let enough = 3

    /// By what the series of a metric are told apart.
    func labels(_ family: MetricFamily) -> [Finding] {
        let counted = family.samples.filter { sample in
            // A histogram has one count for each combination of labels.
            family.type == .histogram || family.type == .summary ? sample.name.hasSuffix("_count") : true
        }
        var findings: [Finding] = []
        let widest = values(of: counted).max { ($0.value.count, $1.key) < ($1.value.count, $0.key) }
        if counted.count > text.limits.ops.metricSeries, let widest {
            findings.append(
                finding(
                    MetricRules.cardinality, family,
                    "\(family.name): \(Grouped.count(counted.count)) combinations of labels, "
                        + "\(Grouped.count(widest.value.count)) values of \(widest.key)"))
        }
        guard !family.isFromLibrary, let first = counted.first else { return findings }
        let names = Set(first.labels.map(\.name))
        if let other = counted.first(where: { Set($0.labels.map(\.name)) != names }) {
            let different = names.symmetricDifference(other.labels.map(\.name)).sorted().joined(separator: ", ")
            findings.append(
                finding(MetricRules.unevenLabels, family, line: other.line, "\(other.name): not all have \(different)"))
        }
        return findings
    }

    /// What is wrong with a label, once for all metrics that have it.
    func labelsOfAll() -> [Finding] {
        var findings: [Finding] = []
        var seen: Set<String> = []
        // A gateway passes on what others have pushed, with their names.
        let isGateway = exposition.families.contains { $0.name == "push_time_seconds" }
        for family in exposition.families where !family.name.hasSuffix("_info") {
            for (label, values) in values(of: family.samples).sorted(by: { $0.key < $1.key })
            where !["le", "quantile"].contains(label) && !seen.contains(label) {
                let problem: (Rule, String)? =
                    if ["job", "instance"].contains(label), !isGateway {
                        (MetricRules.targetLabel, "\(family.name) has the label \(label)")
                    } else if let form = ValueForm.shared(by: values, atLeast: Self.enough) {
                        (
                            MetricRules.unboundedLabel,
                            "\(family.name): \(values.count) \(form.rawValue) in the label \(label)"
                        )
                    } else {
                        nil
                    }
                guard let (rule, evidence) = problem else { continue }
                seen.insert(label)
                findings.append(finding(rule, family, evidence))
            }
        }
        return findings
    }

    private func values(of samples: [MetricSample]) -> [String: Set<String>] {
        var values: [String: Set<String>] = [:]
        for label in samples.lazy.flatMap(\.labels) { values[label.name, default: []].insert(label.value) }
        return values
    }
}

/// Forms of values of which there are ever more.
enum ValueForm: String, CaseIterable {
    case mailAddress = "e-mail addresses"
    case uuid = "UUIDs"
    case hexadecimal = "long hexadecimal numbers"
    case number = "long numbers"

    /// The form of at least four in five of the values.
    static func shared(by values: Set<String>, atLeast least: Int) -> ValueForm? {
        guard values.count >= least else { return nil }
        return allCases.first { form in values.count(where: form.fits) * 5 >= values.count * 4 }
    }

    private func fits(_ value: String) -> Bool {
        let bytes = value.utf8
        func isHexadecimal(_ byte: UInt8) -> Bool { Ascii.isDigit(byte) || (byte | 32) &- 97 < 6 }
        switch self {
        case .mailAddress:
            let parts = value.split(separator: "@", omittingEmptySubsequences: false)
            return parts.count == 2 && !parts[0].isEmpty && parts[1].contains(".") && !value.contains("/")
        case .uuid:
            return bytes.count == 36 && value.split(separator: "-").map(\.count) == [8, 4, 4, 4, 12]
                && bytes.allSatisfy { isHexadecimal($0) || $0 == 45 }
        case .hexadecimal: return bytes.count >= 16 && bytes.allSatisfy(isHexadecimal)
        case .number: return bytes.count >= 6 && bytes.allSatisfy(Ascii.isDigit)
        }
    }
}
