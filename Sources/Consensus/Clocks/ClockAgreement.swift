public import Raft

/// Compares the members' wall clocks, and decides which time one node uses (`design/clocks.md`).
///
/// Each clock is kept as an offset from this node's monotonic clock. A jump of the node's own wall clock therefore
/// shows in the very reading that has it, without another message. All times are in microseconds.
public struct ClockAgreement: Sendable {
    /// Two clocks agree if they differ by no more than this and the error of their measurement.
    public static let tolerance: Int64 = 2_000_000
    /// A slower response says too little about the peer's clock.
    public static let longestRoundTrip: UInt64 = 2_000_000
    private static let probeInterval: UInt64 = 1_000_000
    /// Counted in probes and not in time, so that a paused process keeps its samples.
    private static let unansweredProbeLimit = 60
    /// Covers two probes: if all clocks have jumped together, a handover would not help.
    private static let handoverDelay: UInt64 = 2_500_000
    /// A smaller change of the own offset is only the time between reading the two clocks.
    private static let readingNoise: Int64 = 100_000

    private struct Sample: Sendable {
        var offset: Int64
        var error: Int64 = 0
        var requestedAt: UInt64 = 0
        var unansweredProbes = 0

        func agrees(with other: Sample) -> Bool {
            abs(offset - other.offset) <= ClockAgreement.tolerance + error + other.error
        }
    }

    /// Whether the clocks of a majority of the voters agree.
    public private(set) var hasMajority = false

    private let node: NodeID
    private let startedAt: UInt64
    private var membership = Membership.empty
    private var own: Sample
    private var peers: [NodeID: Sample] = [:]
    /// The clock that replaces this node's own; nil while the own one is used.
    private var substitute: Sample?
    /// The offset that a majority confirmed last. Before that, it continues the log.
    private var reference: Int64
    private var outvotedSince: UInt64?
    private var nextProbeAt: UInt64 = 0

    /// - Parameter loggedWall: the last time in this node's log, or 0 if the log is empty.
    public init(node: NodeID, loggedWall: UInt64, at now: LocalTime) {
        self.node = node
        startedAt = now.monotonic
        own = Sample(offset: now.offset)
        reference = loggedWall == 0 ? now.offset : LocalTime(monotonic: now.monotonic, wall: loggedWall).offset
    }

    /// The wall time to use: this node's own, unless the other clocks contradict it.
    public mutating func read(at now: LocalTime) -> UInt64 {
        if abs(now.offset - own.offset) > Self.readingNoise { decide(at: now) }
        guard let substitute else { return now.wall }
        return UInt64(clamping: Int64(now.monotonic) + substitute.offset)
    }

    // MARK: Probes

    /// The first frame for a new link. Its response precedes the peer's vote, so a leader knows its voters' clocks.
    public static func request(at now: LocalTime) -> ClockProbe {
        ClockProbe(isResponse: false, requestedAt: now.monotonic, wall: now.wall)
    }

    /// Call this several times a second. Returns a request for all peers if one is due.
    public mutating func tick(_ membership: Membership, at now: LocalTime) -> ClockProbe? {
        _ = read(at: now)
        guard now.monotonic >= nextProbeAt || membership != self.membership else { return nil }
        self.membership = membership
        peers = peers.compactMapValues { sample in
            var aged = sample
            aged.unansweredProbes += 1
            return aged.unansweredProbes > Self.unansweredProbeLimit ? nil : aged
        }
        decide(at: now)
        nextProbeAt = now.monotonic + Self.probeInterval
        return Self.request(at: now)
    }

    /// Returns the response to a request.
    public mutating func receive(_ probe: ClockProbe, from peer: NodeID, at now: LocalTime) -> ClockProbe? {
        var sample = Sample(offset: LocalTime(monotonic: now.monotonic, wall: probe.wall).offset)
        guard probe.isResponse else {
            // The age of a request is unknown, so it is only a reason to measure again.
            if peers[peer]?.agrees(with: sample) == false { nextProbeAt = 0 }
            return ClockProbe(isResponse: true, requestedAt: probe.requestedAt, wall: now.wall)
        }
        guard probe.requestedAt >= peers[peer]?.requestedAt ?? startedAt, probe.requestedAt <= now.monotonic,
            now.monotonic - probe.requestedAt <= Self.longestRoundTrip
        else { return nil }
        sample.error = Int64(now.monotonic - probe.requestedAt) / 2
        sample.offset += sample.error
        sample.requestedAt = probe.requestedAt
        peers[peer] = sample
        decide(at: now)
        return nil
    }

    // MARK: The decision

    /// How far a member's clock is ahead of the time in use. Nil if it has not been measured.
    public func skew(of member: NodeID) -> Int64? {
        sample(of: member).map { $0.offset - (substitute ?? own).offset }
    }

    /// Whether a member's clock is known to disagree with the time in use.
    public func isSkewed(_ member: NodeID) -> Bool { sample(of: member)?.agrees(with: substitute ?? own) == false }

    /// Whether a majority has contradicted this node's clock for so long that it should not lead.
    public func shouldHandOver(at now: LocalTime) -> Bool {
        outvotedSince.map { now.monotonic >= $0 + Self.handoverDelay } ?? false
    }

    private func sample(of member: NodeID) -> Sample? { member == node ? own : peers[member] }

    private func isConfirmed(_ clock: Sample) -> Bool {
        !membership.voters.isEmpty && membership.isQuorum { sample(of: $0)?.agrees(with: clock) == true }
    }

    private mutating func decide(at now: LocalTime) {
        let current = Sample(offset: now.offset)
        if !current.agrees(with: own) { nextProbeAt = 0 }
        own = current

        let voters = membership.members.filter(membership.isVoter).compactMap { sample(of: $0) }
        let confirmed = voters.filter { isConfirmed($0) }.sorted { $0.offset < $1.offset }
        hasMajority = !confirmed.isEmpty
        let chosen: Sample
        if hasMajority {
            chosen = isConfirmed(own) ? own : confirmed[confirmed.count / 2]
            reference = chosen.offset
        } else {
            // Without a majority, the clock that has moved least is the most credible.
            chosen = voters.min { abs($0.offset - reference) < abs($1.offset - reference) } ?? own
        }
        substitute = own.agrees(with: chosen) ? nil : chosen
        outvotedSince = hasMajority && substitute != nil ? (outvotedSince ?? now.monotonic) : nil
    }
}
