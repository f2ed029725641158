import JSON

/// Cells of the tables that show providers.
enum ProviderPrinting {
    /// `1 of 2 refused: exhausted`; `ok`; empty where there is no key.
    static func keys(_ provider: JSONValue) -> String {
        let keys = provider["keys"]?.arrayValue ?? []
        guard hasRefusedKey(provider) else {
            let limited = keys.count { $0["state"]?.stringValue == "limited" }
            if limited > 0 { return "\(limited) of \(keys.count) limited" }
            return keys.isEmpty ? "" : "ok"
        }
        let refused = keys.filter(isRefused)
        let problems = Set(refused.map { TaskPrinting.plain($0["problem"]) }).sorted().joined(separator: ", ")
        return "\(refused.count) of \(keys.count) refused: \(problems)"
    }

    /// One line for each model that a rate limit has paused.
    static func pauses(_ provider: JSONValue) -> [String] {
        (provider["paused_models"]?.arrayValue ?? []).map { pause in
            let model = "\(TaskPrinting.plain(provider["provider_id"]))/\(TaskPrinting.plain(pause["model"]))"
            let key = pause["key"]?.stringValue.map { " for key \($0)" } ?? ""
            return "\(model) is rate limited\(key) until \(TaskPrinting.plain(pause["limited_until"]))"
        }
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
        let model = TaskPrinting.plain(entry["model"]) + (entry["priced"] == .bool(false) ? " (no price)" : "")
        guard let end = entry["deprecated_after"]?.stringValue else { return model }
        let word = entry["deprecated"] == .bool(true) ? "gone since" : "until"
        return "\(model) (\(word) \(end.prefix(10)))"
    }
}
