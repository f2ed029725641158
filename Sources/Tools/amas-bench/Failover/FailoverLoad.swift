import ArgumentParser
import Egress
import Glibc

/// Takes the leader away, again and again, under load through the balancer: from a cluster that `cluster/up` made and, in turn
/// with it, from etcd's with its own timers and with ours.
struct FailoverLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "failover", abstract: "Measures client downtime when the leader is killed, paused or partitioned.")
    @Option(help: "The cluster directory.") var data: String
    @Option(help: "The script that restarts a node.") var start: String
    @Option(help: "Number of leader kills. A p99 needs 300.") var kills: Int = 30
    @Option(help: "Number of leader pauses.") var pauses: Int = 5
    @Option(help: "Number of leader partitions; requires a dedicated network namespace.")
    var partitions: Int = 0
    @Option(help: "Clients, each with one request outstanding.") var clients: Int = 8
    @Option(help: "Directory of the etcd members with default timeouts.") var etcd: String
    @Option(help: "Base port of the etcd members with default timeouts.") var etcdPort: Int
    @Option(help: "Directory of the etcd members with the timeouts of AMAS.") var equal: String
    @Option(help: "Base port of the etcd members with the timeouts of AMAS.") var equalPort: Int
    @Option(help: "Name and version of etcd, for the results.") var etcdName: String

    private struct Times {
        var firsts: [Double] = []
        var gaps: [Double] = []
        var defaults: [Double] = []
        var equal: [Double] = []
    }

    func run() async throws {
        let cluster = try BenchedCluster(folder: data, startScript: start)
        let load = TaskLoad(cluster)
        let peers = (
            defaults: try Etcd(folder: etcd, port: etcdPort, name: etcdName),
            equal: try Etcd(folder: equal, port: equalPort, name: "\(etcdName) with our timers")
        )
        let stolen = StolenTime()
        let faults = [(LeaderFault.killed, kills), (.paused, pauses), (.partitioned, partitions)]
        for (fault, count) in faults where count > 0 {
            var times = Times()
            for number in 1...count {
                let (first, gap) = try await ours(cluster, load, fault)
                times.firsts.append(first)
                times.gaps.append(gap)
                times.defaults.append(try await peers.defaults.firstSuccess(after: fault, clients: clients))
                times.equal.append(try await peers.equal.firstSuccess(after: fault, clients: clients))
                Report.say(
                    """
                    \(fault) \(number)/\(count): first success after \(Int(first)) ms, \
                    longest gap \(Int(gap)) ms; etcd \(Int(times.defaults.last ?? 0)) ms, with our timers \
                    \(Int(times.equal.last ?? 0)) ms
                    """)
            }
            try report(fault.label, times, peers.defaults.name, peers.equal.name)
        }
        try await load.expectAllKept()
        let report = load.report
        try Figure("failover_failed_requests_\(clients)", Double(report.failures.count), "requests").print()
        try Figure("failover_lost_tasks_\(clients)", Double(report.lost), "tasks").print()
        Report.say(
            """
            \(report.accepted) tasks accepted over \(kills) kills, \(pauses) pauses and \(partitions) partitions; CPU steal \
            \(Int(stolen.percent)) %
            """)
        for failure in report.failures.prefix(5) { Report.say("failed: \(failure)") }
    }

    private func ours(
        _ cluster: BenchedCluster, _ load: TaskLoad, _ fault: LeaderFault
    ) async throws -> (Double, Double) {
        let leader = try await cluster.leader()
        return try await load.run(clients: clients) {
            try await Task.sleep(for: .milliseconds(500))
            let process = try cluster.process(of: leader)
            let moment = try await fault.begin(at: process, peerPorts: cluster.peerPorts)
            try await Task.sleep(for: fault.duration)
            let seen = try load.seen(after: moment)
            try await fault.end(at: process)
            if fault == .killed { try await cluster.restart(leader) }
            return seen
        }
    }

    private func report(_ kind: String, _ times: Times, _ defaults: String, _ equal: String) throws {
        let tail = times.firsts.count >= 300 ? ("p99", 0.99) : ("maximum", 1.0)
        for (name, share) in [("median", 0.5), tail] {
            let ours = times.firsts.sorted().percentile(share)
            for (suffix, peer, peerName) in [("", times.defaults, defaults), ("_equal_timers", times.equal, equal)] {
                try Figure(
                    "failover_\(kind)first_success_\(name)\(suffix)_\(clients)", ours, "ms",
                    peer: peer.sorted().percentile(share), peerName
                ).print()
            }
            try Figure("failover_\(kind)gap_\(name)_\(clients)", times.gaps.sorted().percentile(share), "ms").print()
        }
    }
}
