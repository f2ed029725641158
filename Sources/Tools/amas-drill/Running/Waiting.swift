/// Asks until there is an answer.
/// - Throws: `DrillError.timedOut`, `CancellationError`, or what `ask` throws.
func value<Value>(
    of what: String, within limit: Duration = Limits.wait, _ ask: () async throws -> Value?
) async throws -> Value {
    let deadline = ContinuousClock.now + limit
    repeat {
        if let value = try await ask() { return value }
        try await Task.sleep(for: Limits.poll)
    } while ContinuousClock.now < deadline
    throw DrillError.timedOut(waitingFor: what, after: limit)
}

/// Asks until the condition holds, and throws as `value(of:)` does.
func wait(for what: String, within limit: Duration = Limits.wait, until holds: () async throws -> Bool) async throws {
    _ = try await value(of: what, within: limit) { try await holds() ? true : nil }
}
