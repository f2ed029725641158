import Clocks
import Logging
import Raft

extension RaftLoop {
    /// The cluster time and the wall time for an entry that is appended now.
    func readStamps() -> (cluster: UInt64, wall: UInt64) {
        let now = agreedClock.now
        return (clock.read(now: now.monotonic, wallMicroseconds: now.wall), now.wall)
    }

    func restartClusterClock() {
        let now = agreedClock.now
        clock = ClusterClock(continuing: greatestClusterTime, now: now.monotonic, wallMicroseconds: now.wall)
    }

    func probeClock(of peer: NodeID) {
        ports.send(ClockAgreement.request(at: .system).encoded(), .ephemeral, peer)
    }

    func receiveEphemeral(_ bytes: [UInt8], from peer: NodeID) {
        guard let probe = ClockProbe(decoding: bytes) else { return ports.ephemeral(peer, bytes) }
        if let response = agreedClock.receive(probe, from: peer) { ports.send(response.encoded(), .ephemeral, peer) }
    }

    func compareClocks() {
        let wasSkewed = agreedClock.status.skewed.contains(raft.id)
        if let request = agreedClock.tick(raft.membership)?.encoded() {
            for peer in reachable { ports.send(request, .ephemeral, peer) }
        }
        let status = agreedClock.status
        guard status.skewed.contains(raft.id) != wasSkewed else { return }
        if wasSkewed {
            logger.notice("the system clock is in use again")
        } else {
            logger.warning(
                "clock skew: the system clock disagrees with the other members, so this node uses their time",
                metadata: ["skew_seconds": "\((status.skewMicroseconds[raft.id] ?? 0) / 1_000_000)"])
        }
    }
}

extension Raft.Restored {
    /// The wall time of the last command after the snapshot.
    var lastWallMicroseconds: UInt64? {
        guard let entry = entries.last(where: { $0.kind == .command }) else { return nil }
        return (try? Envelope(decoding: entry.data))?.wallTimeMicroseconds
    }
}
