import JSON

/// One element of a `findings` parameter. All its texts are literal.
struct ScanFinding: Sendable {
    /// From the highest.
    static let severities: [String] = ["critical", "high", "medium", "low", "info"]

    let value: JSONValue

    /// The findings of a parameter, the most severe first and otherwise in their order.
    static func sorted(_ values: [JSONValue]) -> [ScanFinding] {
        values.map(ScanFinding.init).sorted { $0.rank < $1.rank }
    }

    var severity: String { value.text("severity")?.lowercased().line(limitedTo: 20) ?? "info" }
    /// The position of its severity in `severities`.
    var rank: Int { Self.severities.firstIndex(of: severity) ?? Self.severities.count - 1 }
    var title: String { (value.text("title") ?? value.text("rule") ?? "Finding").line(limitedTo: 200) }
    var path: String? { value.text("path").map { $0.hasPrefix("./") ? String($0.dropFirst(2)) : $0 } }
    var line: Int? { value["line"]?.integerValue.flatMap { (1...Int64(Int32.max)).contains($0) ? Int($0) : nil } }
    var location: String? { path.map { path in line.map { "\(path):\($0)" } ?? path } }

    /// The message, remedy and rule, as far as they are given.
    var details: [String] {
        [value.text("message"), value.text("remedy").map { "Remedy: \($0)" }, value.text("rule").map { "Rule: \($0)" }]
            .compactMap { $0?.limited(to: 4_000) }
    }
}
