extension Finding {
    /// This finding, standing for its repeats too. The evidence stays as it is, because the fingerprint depends on it.
    /// - Parameter places: where the first repeats are, or their names.
    public func folding(_ repeats: Int, at places: [String], isLowerBound: Bool = false) -> Finding {
        guard repeats > 0 else { return self }
        let shown: ArraySlice<String> = places.prefix(10)
        var finding: Finding = self
        finding.title += " (and \(isLowerBound ? "at least " : "")\(Grouped.count(repeats)) more like it)"
        if !shown.isEmpty {
            if !description.isEmpty { finding.description += " " }
            finding.description +=
                "Also at \(shown.joined(separator: ", "))\(repeats > shown.count ? " and elsewhere" : "")."
        }
        return finding
    }

    /// Stored results have this number only in the title.
    public static func repeats(in title: String) -> Int {
        guard let start = title.lastIndex(of: "("), title[start...].hasPrefix("(and ") else { return 0 }
        return Int(title[start...].drop { !$0.isNumber }.prefix { $0 != " " }.filter(\.isNumber)) ?? 0
    }
}
