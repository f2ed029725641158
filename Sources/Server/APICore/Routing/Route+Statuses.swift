import HTTPTypes

extension Route {
    /// What it answers with beside its own `responses`, as it follows from what the route takes and does. Each of these
    /// statuses means the same on every route.
    var commonStatuses: [Int] {
        let causes: [(applies: Bool, statuses: [Int])] = [
            // A head that cannot be read, an unknown name in the query, a fault of ours.
            (true, [400, 431, 500]),
            (!isProbe, [429, 503]),
            (!access.permissions.isEmpty, [401, 403, 429, 503]),
            (path.contains("{"), [404]),
            (takesBody, [408, 413, 415, 417, 422]),
            (headers.contains("Idempotency-Key"), [422]),
            (headers.contains("If-Match"), [412]),
            (headers.contains("If-None-Match"), [304]),
            (method != .get, [409]),
            (traits.isProxied, [404, 502]),
        ]
        let statuses = Set(causes.filter { $0.applies }.flatMap { $0.statuses })
        return statuses.subtracting(responses.map(\.status)).sorted()
    }

    /// All that it answers with, as the OpenAPI document says.
    package var statuses: [Int] { responses.map(\.status) + commonStatuses }

    private var takesBody: Bool { if case .none = body { false } else { true } }
}
