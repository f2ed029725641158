import JSON

/// Cells of the tables that show providers.
enum ProviderPrinting {
    /// `1 of 2 refused: exhausted`; `ok`; empty where there is no key.
    static func keys(_ provider: JSONValue) -> String {
        let keys = provider["keys"]?.arrayValue ?? []
        guard hasRefusedKey(provider) else { return keys.isEmpty ? "" : "ok" }
        let refused = keys.filter(isRefused)
        let problems = Set(refused.map { TaskPrinting.plain($0["problem"]) }).sorted().joined(separator: ", ")
        return "\(refused.count) of \(keys.count) refused: \(problems)"
    }

    static func hasRefusedKey(_ provider: JSONValue) -> Bool {
        (provider["keys"]?.arrayValue ?? []).contains(where: isRefused)
    }

    private static func isRefused(_ key: JSONValue) -> Bool { key["state"]?.stringValue == "disabled" }

    /// With the day on which the vendor takes it away.
    static func model(_ provider: JSONValue) -> String {
        let models = provider["models"]?.arrayValue ?? [provider]
        return models.map(name(of:)).joined(separator: ", ")
    }

    private static func name(of entry: JSONValue) -> String {
        let model = TaskPrinting.plain(entry["model"])
        guard let end = entry["deprecated_after"]?.stringValue else { return model }
        let word = entry["deprecated"] == .bool(true) ? "gone since" : "until"
        return "\(model) (\(word) \(end.prefix(10)))"
    }
}
