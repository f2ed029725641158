import ArgumentParser
import Egress
import NIOCore
import NIOPosix

/// Thousands of WebSocket clients that all hear of every task, on the nodes of a cluster that `cluster/up` made.
struct EventsLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Measures WebSocket event latency and node memory per client.")
    @Option(help: "The cluster directory.") var data: String
    @Option(help: "WebSocket clients.") var clients: Int = 5_000
    @Option(help: "Seconds of each steady load.") var seconds: Int = 10
    @Option(help: "Repetitions of each load; medians are printed.") var rounds: Int = 3

    private static let eventsPerSecond = 5
    private static let eventsPerBurst = 10
    /// Before memory is measured the first time: a node has its caches by then.
    private static let settlingTasks = 200
    /// So few that the nodes let all of them in: each takes 500 new ones a second.
    private static let clientsPerSecond = 750
    private static let patience = Duration.seconds(60)

    func run() async throws {
        let cluster = try BenchedCluster(folder: data)
        _ = try await cluster.leader()
        for _ in 0..<Self.settlingTasks { try await Self.submit(to: cluster) }
        let before = try cluster.residentBytes()
        let (arrivals, group) = (EventArrivals(), MultiThreadedEventLoopGroup(numberOfThreads: System.coreCount))
        try await open(to: cluster, arrivals, group)
        // What was only needed for the handshakes is given back.
        try await Task.sleep(for: .seconds(5))
        let kibibytes = try (cluster.residentBytes() - before) / 1024 / Double(clients)
        let stolen = StolenTime()
        let steady = try await measure(arrivals, events: seconds * Self.eventsPerSecond) { number in
            try await Task.sleep(for: .milliseconds(1000 / Self.eventsPerSecond * number))
            try await Self.submit(to: cluster)
        }
        let bursts = try await measure(arrivals, events: Self.eventsPerBurst) { _ in
            try await Self.submit(to: cluster)
        }
        try report("", steady)
        try report("burst_", bursts)
        try Figure("events_memory_\(clients)", kibibytes, "KiB").print()
        let after = try (cluster.residentBytes() - before) / 1024 / Double(clients)
        Report.say(
            """
            \(clients) clients received events of \(Self.eventsPerSecond) tasks a second, then of \(Self.eventsPerBurst) at \
            once, and none missed one. Times are from when the leader created the event and include the quorum's \
            disk syncs. Node memory per client is \(Int(kibibytes)) KiB, after the load \(Int(after)) KiB, excluding \
            kernel socket buffers. All clients together used \
            \(Int(steady.median(\.generatorShare) * 100)) % of a core; CPU steal \(Int(stolen.percent)) % during the \
            measurement
            """)
        try await group.shutdownGracefully()
    }

    private func report(_ name: String, _ runs: [Measurement]) throws {
        try Figure("events_\(name)p50_\(clients)", runs.median { $0.latencies.percentile(0.5) }, "ms").print()
        try Figure("events_\(name)p99_\(clients)", runs.median { $0.latencies.percentile(0.99) }, "ms").print()
    }

    /// Returns once every client is subscribed.
    private func open(
        to cluster: BenchedCluster, _ arrivals: EventArrivals, _ group: MultiThreadedEventLoopGroup
    ) async throws {
        let key = cluster.key
        let bootstrap = ClientBootstrap(group: group)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 4_096))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(EventClient(key: key, arrivals: arrivals))
                }
            }
        let begun = ContinuousClock.now
        for number in 0..<clients {
            let port = Int(cluster.nodes[number % cluster.nodes.count].endpoint.port)
            _ = try await bootstrap.connect(host: "127.0.0.1", port: port).get()
            try await Task.sleep(until: begun + .microseconds(number * 1_000_000 / Self.clientsPerSecond))
        }
        try await wait("\(clients) clients did not connect") { arrivals.subscribed == clients }
    }

    /// - Parameter event: makes the event with that number; all begin at once.
    private func measure(
        _ arrivals: EventArrivals, events: Int, _ event: @escaping @Sendable (Int) async throws -> Void
    ) async throws -> [Measurement] {
        var runs: [Measurement] = []
        for _ in 0..<rounds {
            arrivals.begin(expecting: events * clients)
            let (processor, begun) = (Report.processorSeconds, ContinuousClock.now)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<events { group.addTask { try await event(number) } }
                try await group.waitForAll()
            }
            try await wait("not every client got every event") { arrivals.count >= events * clients }
            let elapsed = (ContinuousClock.now - begun) / .seconds(1)
            runs.append(
                Measurement(
                    perSecond: Double(arrivals.count) / elapsed, latencies: arrivals.end(),
                    generatorShare: (Report.processorSeconds - processor) / elapsed))
            guard arrivals.closed == 0 else {
                throw BenchmarkFailure(description: "\(arrivals.closed) clients lost their connection")
            }
        }
        return runs
    }

    private func wait(_ failure: String, until isMet: () -> Bool) async throws {
        let limit = ContinuousClock.now + Self.patience
        while !isMet() {
            guard ContinuousClock.now < limit else {
                throw BenchmarkFailure(description: "\(failure) within \(Self.patience)")
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    /// A task that is not run, so that it is one event.
    private static func submit(to cluster: BenchedCluster) async throws {
        let body = #"{"title":"An event","task_type":"code_analysis","target":".","auto_execute":false}"#
        let reply = try await cluster.request(
            .post, cluster.nodes[0], "/api/v1/tasks", headers: [HTTPHeader("content-type", "application/json")],
            body: Array(body.utf8))
        guard reply.status == 201 else {
            throw BenchmarkFailure(description: "a task submission returned \(reply.status)")
        }
    }
}
