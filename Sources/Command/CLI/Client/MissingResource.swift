import FoundationEssentials

/// Adds to a "not found" response the value that the request has named, and the command that lists the valid ones.
enum MissingResource {
    /// The path segment before the value, the word by which the response names the resource, and the command.
    private static let kinds: [(segment: Substring, noun: String, command: String)] = [
        ("api-keys", "credential", "keys list"), ("dead-letters", "dead letter", "dead-letters list"),
        ("tasks", "task", "task list"), ("ai-providers", "provider", "providers list"),
        ("agents", "agent", "agents list"), ("users", "user", "users list"), ("uploads", "upload", "uploads list"),
        ("secrets", "secret", "secrets list"), ("servers", "MCP server", "mcp list"),
        ("members", "member", "cluster status"), ("queues", "queue", "queues"), ("rules", "rule", "rules list"),
        ("schedules", "schedule", "schedules list"), ("integrations", "integration", "integrations list"),
        ("deliveries", "delivery", "deliveries list"), ("backtests", "backtest", "backtest list"),
    ]

    /// Nil if the response is about something else than the path's resource.
    static func message(detail: String, path: String) -> String? {
        guard detail.contains("not found") || detail.hasPrefix("no ") else { return nil }
        let segments = path.prefix { $0 != "?" }.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        // Usually an unset variable in a script.
        if segments.contains("") { return "the ID or name is empty" }
        for kind in kinds where detail.contains(kind.noun) {
            guard let place = segments.firstIndex(of: kind.segment), place + 1 < segments.count else { continue }
            let value = URLComponents(string: "/\(segments[place + 1])")?.path.dropFirst() ?? segments[place + 1]
            return "\(value): \(detail); see amas \(kind.command)"
        }
        return nil
    }
}
