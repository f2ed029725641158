/// The repairs with which one deployment has accepted requests.
///
/// An error can quote its request, so a caller can provoke any repair. Each caller therefore has its own entries.
struct RepairMemory: Sendable, Equatable {
    /// What decides whether a parameter is valid: a beta flag enables some, and reasoning or tools rule out others.
    private struct RequestKind: Sendable, Equatable {
        let dialect: Dialect?
        let operation: OriginalRequest.Operation?
        let betaFlags: [String]
        let effort: String?
        let hasTools: Bool

        init(_ request: ChatRequest) {
            dialect = request.original?.dialect
            operation = request.original?.operation
            betaFlags = request.original?.betaFlags ?? []
            effort = request.reasoningEffort
            hasTools = !request.tools.isEmpty
        }
    }

    private struct Entry: Sendable, Equatable {
        let kind: RequestKind
        let repairs: [RequestRepair]
    }

    private static let entriesPerCaller = 16

    /// By caller, the oldest first. Agents' requests have no caller.
    private var entries: [String?: [Entry]] = [:]

    func repairs(for request: ChatRequest) -> [RequestRepair] {
        guard let own = entries[request.placeholderOwner] else { return [] }
        let kind = RequestKind(request)
        return own.first { $0.kind == kind }?.repairs ?? []
    }

    mutating func remember(_ repairs: [RequestRepair], for request: ChatRequest) {
        let kind = RequestKind(request)
        var own = (entries[request.placeholderOwner] ?? []).filter { $0.kind != kind }
        own.append(Entry(kind: kind, repairs: repairs))
        entries[request.placeholderOwner] = Array(own.suffix(Self.entriesPerCaller))
    }
}
