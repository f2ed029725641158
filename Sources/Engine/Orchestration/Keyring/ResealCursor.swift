/// The place at which a reseal continues. Its text is opaque to clients.
public struct ResealCursor: Sendable, Equatable, CustomStringConvertible {
    /// In the order in which they run, which is the order of `KeyringInventory`.
    enum Phase: String, CaseIterable, Sendable {
        case secrets, state, database, conversations, files
    }

    public static let start = ResealCursor(phase: .secrets, name: "")

    let phase: Phase
    /// The first secret or task of the phase that is not done.
    let name: String

    init(phase: Phase, name: String) {
        self.phase = phase
        self.name = name
    }

    public init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let phase = Phase(rawValue: String(parts[0])) else { return nil }
        self.init(phase: phase, name: String(parts[1]))
    }

    public var description: String { "\(phase.rawValue)/\(name)" }
}
