import Glibc

/// Identifies a conversation, so that its calls reach the same prompt cache. Every node computes the same value.
public struct Affinity: Sendable, Hashable {
    private static let fnvOffsetBasis: UInt64 = 0xcbf2_9ce4_8422_2325
    private static let fnvPrime: UInt64 = 0x100_0000_01b3
    /// Only this many bytes at each end of a text are hashed, which bounds the time for a large prompt.
    private static let edgeBytes = 2_048

    private var digest = Affinity.fnvOffsetBasis

    public init(session: String) { add(session) }

    /// Uses the messages before the first response, which later turns repeat. Without messages, the value is random.
    init(conversation: [ChatMessage]) {
        if conversation.isEmpty { digest = .random(in: 0 ... .max) }
        for message in conversation.prefix(while: { $0.role != .assistant }) {
            for case .text(let text) in message.parts { add(text) }
        }
    }

    /// Weighted rendezvous hashing: the lowest rank wins. Adding or removing a deployment moves no conversation
    /// between the others.
    func rank(of provider: ProviderID, weight: Int) -> Double {
        var combined = self
        combined.add(provider.text)
        let uniform = (Double(combined.mixed) + 1) / 0x1p64
        return -log(uniform) / Double(weight)
    }

    /// Returns a number below `count`.
    func position(among count: Int) -> Int { Int(mixed % UInt64(count)) }

    private var mixed: UInt64 {
        var generator = SplitMix64(seed: digest)
        return generator.next()
    }

    private mutating func add(_ text: String) {
        let bytes = text.utf8
        for byte in bytes.prefix(Self.edgeBytes) { add(byte) }
        for byte in bytes.dropFirst(Self.edgeBytes).suffix(Self.edgeBytes) { add(byte) }
    }

    private mutating func add(_ byte: UInt8) { digest = (digest ^ UInt64(byte)) &* Self.fnvPrime }
}
