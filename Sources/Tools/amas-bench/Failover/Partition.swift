import Glibc

/// A cut between one member and the others: what is sent is lost without a word, as by a switch that has failed, and connections stay
/// open.
///
/// Made of a packet filter: what the others have open among themselves goes on, everything else that goes to or from the members' ports is
/// dropped. It holds for everybody in the network namespace, so `cluster/bench` runs in one of its own.
enum Partition {
    /// - Returns: the first moment at which nothing comes through.
    static func cut(_ process: pid_t, from ports: Set<Int>) async throws -> ContinuousClock.Instant {
        let connections = try await connections(of: ports)
        let ofProcess = connections.filter { $0.process == process }
        guard !ofProcess.isEmpty else { throw BenchmarkFailure(description: "process \(process) has no links to cut") }
        let ends = Set(ofProcess.flatMap { [[$0.local, $0.remote], [$0.remote, $0.local]] })
        let kept = connections.filter { !ends.contains([$0.local, $0.remote]) }
            .map { "tcp sport \($0.local) tcp dport \($0.remote) accept" }
        let all = ports.sorted().map { "\($0)" }.joined(separator: ", ")
        let rules = kept + ["tcp sport { \(all) } drop", "tcp dport { \(all) } drop"]
        // One transaction: nobody sees half of it.
        _ = try await Shell.run(
            """
            nft -f - 2>&1 <<'END'
            table inet partition {
              chain input {
                type filter hook input priority 0
                \(rules.joined(separator: "\n"))
              }
            }
            END
            """)
        return .now
    }

    static func heal() async throws { _ = try await Shell.run("nft delete table inet partition 2>&1") }

    /// One end of a connection: both are here.
    private struct Connection {
        var local: Int
        var remote: Int
        var process: pid_t
    }

    private static func connections(of ports: Set<Int>) async throws -> [Connection] {
        // receive queue, send queue, local, remote, users:(("name",pid=1,fd=2))
        try await Shell.run("ss -tnpH state established").split(separator: "\n").compactMap { line in
            let columns = line.split(separator: " ")
            guard columns.count >= 5, let local = port(columns[2]), let remote = port(columns[3]),
                ports.contains(local) || ports.contains(remote),
                let process = columns[4].split(separator: ",").first(where: { $0.hasPrefix("pid=") })
            else { return nil }
            return pid_t(process.dropFirst(4)).map { Connection(local: local, remote: remote, process: $0) }
        }
    }

    private static func port(_ address: Substring) -> Int? {
        address.split(separator: ":").last.flatMap { Int($0) }
    }
}
