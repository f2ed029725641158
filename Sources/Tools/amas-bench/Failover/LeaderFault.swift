import Glibc

/// What takes a leader away.
enum LeaderFault: Equatable {
    case killed
    /// By SIGSTOP: as the others see it, as if its machine had lost power. Its connections stay open.
    case paused
    /// The links to the other members are cut, those to clients are not. Needs a network of the benchmark's own.
    case partitioned

    /// In the names of figures.
    var label: String {
        switch self {
        case .killed: ""
        case .paused: "pause_"
        case .partitioned: "partition_"
        }
    }

    /// How long it lasts. Long enough that a balancer has left the one that is cut off, and what that one held is answered.
    var duration: Duration { self == .partitioned ? .seconds(8) : .seconds(2) }

    /// - Returns: when it began.
    func begin(at process: pid_t, peerPorts: Set<Int>) async throws -> ContinuousClock.Instant {
        switch self {
        case .killed: return try Self.send(SIGKILL, to: process)
        case .paused: return try Self.send(SIGSTOP, to: process)
        case .partitioned: return try await Partition.cut(process, from: peerPorts)
        }
    }

    /// Gives the leader back, unless it is dead.
    func end(at process: pid_t) async throws {
        switch self {
        case .killed: break
        case .paused: _ = try Self.send(SIGCONT, to: process)
        case .partitioned: try await Partition.heal()
        }
    }

    private static func send(_ signal: Int32, to process: pid_t) throws -> ContinuousClock.Instant {
        let moment = ContinuousClock.now
        guard kill(process, signal) == 0 else { throw BenchmarkFailure(description: "no process \(process)") }
        return moment
    }
}
