import RaftSimulation

/// What a bad link does to each packet.
struct Impairment: Sendable, Equatable {
    var delayMilliseconds = 0
    /// The delay varies by so much in both directions, which also reorders packets.
    var jitterMilliseconds = 0
    var lossPercent = 0
    var duplicatePercent = 0
}

extension Impairment {
    init(_ fields: Fields) throws {
        delayMilliseconds = try fields.number("delay_ms", 0...10_000, default: 0)
        jitterMilliseconds = try fields.number("jitter_ms", 0...delayMilliseconds, default: 0)
        lossPercent = try fields.number("loss_percent", 0...100, default: 0)
        duplicatePercent = try fields.number("duplicate_percent", 0...100, default: 0)
        guard self != Impairment() else { throw fields.problem("set delay_ms, loss_percent or duplicate_percent") }
    }
}

/// The packets that are under way on an impaired link.
struct PacketQueue: Sendable {
    private let impairment: Impairment
    private var random: RandomStream
    /// The earliest first.
    private var waiting: [(due: ContinuousClock.Instant, packet: [UInt8])] = []

    init(_ impairment: Impairment, seed: UInt64) {
        self.impairment = impairment
        random = RandomStream(seed: seed, subject: .network)
    }

    var nextDue: ContinuousClock.Instant? { waiting.first?.due }

    mutating func add(_ packet: [UInt8], at now: ContinuousClock.Instant) {
        if happens(impairment.lossPercent) { return }
        for _ in 0..<(happens(impairment.duplicatePercent) ? 2 : 1) where waiting.count < Limits.delayedPackets {
            let jitter = Int.random(in: -impairment.jitterMilliseconds...impairment.jitterMilliseconds, using: &random)
            let due = now + .milliseconds(impairment.delayMilliseconds + jitter)
            waiting.insert((due, packet), at: waiting.lastIndex { $0.due <= due }.map { $0 + 1 } ?? 0)
        }
    }

    mutating func takeDue(at now: ContinuousClock.Instant) -> [[UInt8]] {
        let due = waiting.prefix { $0.due <= now }.map(\.packet)
        waiting.removeFirst(due.count)
        return due
    }

    private mutating func happens(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }
}
