/// Which failures of one request count against their providers.
///
/// A provider is to blame for failing where another one has answered, or where no other has failed in the same way. What several do alike
/// is the doing of the request, or of this node's own network: it must not close them to everybody.
struct Blame: Sendable {
    private struct Charge: Sendable {
        var pass: ProviderGate.Pass
        /// See ``ProviderFailure/kind``.
        var kind: String
        var isCounted = false
    }

    private var charges: [Charge] = []

    /// Once for each provider, however often it is asked.
    mutating func add(_ pass: ProviderGate.Pass, _ failure: ProviderFailure) {
        guard !charges.contains(where: { $0.pass.provider == pass.provider }) else { return }
        charges.append(Charge(pass: pass, kind: failure.kind))
    }

    /// Those that count by now and did not before.
    /// - Parameter isAnswered: by another provider, or by the same one later.
    mutating func judge(isAnswered: Bool) -> [ProviderGate.Pass] {
        var found: [ProviderGate.Pass] = []
        for position in charges.indices where !charges[position].isCounted {
            let kind = charges[position].kind
            guard isAnswered || charges.count(where: { $0.kind == kind }) == 1 else { continue }
            charges[position].isCounted = true
            found.append(charges[position].pass)
        }
        return found
    }
}
