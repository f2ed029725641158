import TextEncoding

/// Which of Anthropic's beta flags one deployment accepts.
///
/// This applies to all callers, so it is learned only from probes, which contain nothing of a caller's but one flag.
struct BetaFlags: Sendable, Equatable {
    static let header = "anthropic-beta"
    /// Bounds the probes and the memory that one caller can cause with invented flags.
    private static let probesPerCaller = 64
    private static let flagBytes = 128
    /// Bedrock and Vertex offer this feature under another flag.
    private static let substitutes = ["advanced-tool-use-2025-11-20": "tool-search-tool-2025-10-19"]

    private(set) var isAccepted: [String: Bool] = [:]
    private var probedByCaller: [String: Set<String>] = [:]

    /// Returns the distinct flags in a header's value.
    static func parse(_ value: String) -> [String] {
        var seen: Set<String> = [""]
        return value.split(separator: ",").map { $0.trimmed }.filter { seen.insert($0).inserted }
    }

    static func areSubject(of rejection: String) -> Bool {
        let text = rejection.lowercased()
        return ["beta flag", "beta header", "anthropic-beta", "anthropic_beta"].contains { text.contains($0) }
    }

    /// Returns the flags that may have caused a rejection. Vertex names them, and Bedrock does not.
    func suspects(among flags: [String], after rejection: String) -> [String] {
        let named = flags.filter { rejection.contains("`\($0)`") }
        return named.isEmpty ? flags.filter { isAccepted[$0] != true } : named
    }

    /// Returns those of the flags that are still unknown and within the caller's limit.
    mutating func claimProbes(of flags: [String], for caller: String) -> [String] {
        let unknown = flags.filter { isAccepted[$0] == nil && $0.utf8.count <= Self.flagBytes }
        var probed = probedByCaller[caller] ?? []
        for flag in unknown where probed.count < Self.probesPerCaller { probed.insert(flag) }
        probedByCaller[caller] = probed
        return unknown.filter { probed.contains($0) }
    }

    mutating func record(_ flag: String, isAccepted accepted: Bool) { isAccepted[flag] = accepted }

    /// Removes the rejected flags from a request, and returns them.
    /// - Parameter doubtful: further flags to remove from this request.
    func removeRejected(from request: inout OriginalRequest, and doubtful: Set<String>) -> [String] {
        guard !isAccepted.isEmpty || !doubtful.isEmpty else { return [] }
        func isRemoved(_ flag: String) -> Bool { isAccepted[flag] == false || doubtful.contains(flag) }
        let flags = request.betaFlags
        let removed = flags.filter(isRemoved)
        let added = removed.compactMap { Self.substitutes[$0] }.filter { !flags.contains($0) }
        request.betaFlags = (flags + added).filter { !isRemoved($0) }
        return removed
    }
}

extension OriginalRequest {
    var betaFlags: [String] {
        get { headers.first { $0.name == BetaFlags.header }.map { BetaFlags.parse($0.value) } ?? [] }
        set {
            headers.removeAll { $0.name == BetaFlags.header }
            guard !newValue.isEmpty else { return }
            headers.insert(Header(name: BetaFlags.header, value: newValue.joined(separator: ",")), at: 0)
        }
    }
}
