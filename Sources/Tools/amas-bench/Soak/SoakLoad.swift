import ArgumentParser
import ClusterState
import Egress
import FoundationEssentials

/// Shows whether the memory of nodes is bounded: a steady load on a cluster that `cluster/up` made, which keeps so
/// little of everything that it lets go in minutes of what another keeps for hours.
struct SoakLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "soak", abstract: "Shows whether the memory of nodes grows with the tasks that they have run.")
    @Option(help: "The cluster directory.") var data: String
    @Option(help: "How long tasks are submitted. The first half is for warming up.") var minutes: Int = 10

    private static let samplesPerMinute = 30

    /// The defaults are an hour and 200,000 tombstones, 96 MiB of ended tasks, 65,536 events in 32 MiB, 500,000 tasks
    /// that PostgreSQL lacks, and a million idempotency keys.
    private static let settings: [String: UInt64] = [
        "tombstone_milliseconds": 60_000, "tombstone_limit": 5_000, "retained_limit_bytes": 8 << 20,
        "event_window_count": 4_096, "event_window_bytes": 4 << 20, "admission_limit_tasks": 10_000,
        "idempotency_limit": UInt64(deadLetters),
    ]
    /// As many as a cluster keeps: nothing can change that.
    private static let deadLetters = Limits.version1.deadLetters

    func run() async throws {
        let cluster = try BenchedCluster(folder: data)
        _ = try await cluster.leader()
        try await Self.compress(cluster)
        let clients = SoakClients(cluster)
        Report.say("creating \(Self.deadLetters) dead letters with idempotency keys to fill the retention limits")
        await clients.makeDeadLetters(Self.deadLetters)
        let stolen = StolenTime()
        let samples = try await clients.submit { try await watch(cluster, clients) }
        try clients.checkEnds()
        let verdict = SoakVerdict(samples.suffix(samples.count / 2), of: cluster.names)
        try Report.output(verdict)
        for line in verdict.lines { Report.say(line) }
        Report.say("CPU steal \(Int(stolen.percent)) %")
        guard verdict.isFlat else { throw ExitCode(1) }
    }

    private static func compress(_ cluster: BenchedCluster) async throws {
        let reply = try await cluster.request(
            .patch, cluster.nodes[0], "/api/v1/cluster/settings",
            headers: [HTTPHeader("content-type", "application/json")],
            body: Array(try JSONEncoder().encode(settings)))
        guard reply.status == 200 else {
            throw BenchmarkFailure(description: "the settings: \(String(decoding: reply.body, as: UTF8.self))")
        }
    }

    /// Looks at the nodes for as long as the soak lasts, and tells of every minute.
    private func watch(_ cluster: BenchedCluster, _ clients: SoakClients) async throws -> [SoakVerdict.Sample] {
        var samples: [SoakVerdict.Sample] = []
        let begun = ContinuousClock.now
        for number in 1...minutes * Self.samplesPerMinute {
            try await Task.sleep(until: begun + .seconds(number * 60 / Self.samplesPerMinute))
            let megabytes = try cluster.names.map { try cluster.residentBytes(of: $0) / 1e6 }
            samples.append(SoakVerdict.Sample(tasks: clients.ended, megabytes: megabytes))
            guard number % Self.samplesPerMinute == 0 else { continue }
            let minute = try await SoakMinute(number / Self.samplesPerMinute, tasks: clients.ended, of: cluster)
            try Report.output(minute)
            let memory = zip(cluster.names, megabytes).map { "\($0) \(Int($1)) MB" }.joined(separator: ", ")
            Report.say("minute \(minute.minute) of \(minutes): \(minute.tasks) tasks; \(memory)")
        }
        return samples
    }
}
