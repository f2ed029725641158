import Clocks
import ClusterState
import Raft
import SwiftProtobuf

// Mirrors `RaftLoop+Clocks` and the handover in `Cluster.leaveLead`.
extension Process {
    private static let handoverInterval: UInt64 = 5_000_000

    private var systemTime: LocalTime {
        LocalTime(monotonic: world.monotonicOrigin(at: startedAt) + localTime, wall: world.wallClock(of: node))
    }

    func readStamps() -> (cluster: UInt64, wall: UInt64) {
        let now = systemTime
        let wall = agreement.read(at: now)
        if wall != now.wall { world.marks.hit(.clockOutvoted) }
        if let violation = majorityTime.violation(stamping: wall, by: self) { world.fail(violation) }
        return (clusterClock.read(now: now.monotonic, wallMicroseconds: wall), wall)
    }

    func restartClusterClock() {
        let now = systemTime
        clusterClock = ClusterClock(
            continuing: greatestClusterTime, now: now.monotonic, wallMicroseconds: agreement.read(at: now))
    }

    /// Probes would change nothing in a world without clock faults, so it saves their events.
    func probeClock(of peer: NodeID) {
        if world.hasClockFaults { send(.clock(ClockAgreement.request(at: systemTime)), to: peer) }
    }

    func compareClocks() {
        guard world.hasClockFaults else { return }
        majorityTime.membership = raft.membership
        guard let request = agreement.tick(raft.membership, at: systemTime) else { return }
        for peer in world.nodes where isReachable[peer.place] { send(.clock(request), to: peer.id) }
    }

    func receiveProbe(_ probe: ClockProbe, from peer: NodeID) {
        let now = systemTime
        if probe.isResponse { majorityTime.note(probe, from: peer, at: now, in: world) }
        if let response = agreement.receive(probe, from: peer, at: now) { send(.clock(response), to: peer) }
    }

    func handOverIfOutvoted() {
        guard agreement.shouldHandOver(at: systemTime), localTime >= nextHandover else { return }
        let candidates = raft.peers.filter {
            raft.membership.voters.contains($0.id) && isReachable[Int($0.id.rawValue) - 1] && !agreement.isSkewed($0.id)
        }
        guard let successor = candidates.max(by: { $0.match < $1.match }) else { return }
        nextHandover = localTime + Self.handoverInterval
        world.marks.hit(.clockHandover)
        step(.transferLeadership(to: successor.id))
    }

    /// Proposes the spending and the tasks with deadlines that `ClockSafety` checks.
    func proposeTimedWork() {
        guard world.hasClockFaults, world.isDisturbed, machine.machineVersion >= ClusterState.clockJumpsSince,
            world.random.clock.chance(perMille: 200)
        else { return }
        if world.random.clock.chance(perMille: 700) {
            var spending = Spending()
            spending.principal = ClockSafety.principal
            spending.microUsd = 1
            return proposeOutsideSession(.spendingReported(.with { $0.spending = [spending] }))
        }
        guard hasSession, let id = ClockSafety.tasks.first(where: { machine.task($0) == nil })?.id else { return }
        var step = PlanStep()
        step.id = "s"
        step.agent = "a"
        step.queue = "unserved"
        var command = SubmitTask()
        command.taskID = id
        command.spec.title = "t"
        command.spec.taskType = "t"
        command.spec.autoExecute = true
        command.spec.deadlineMilliseconds = ClockSafety.deadlineMilliseconds
        command.spec.steps = [step]
        propose(.submitTask(command), for: nil)
    }
}
