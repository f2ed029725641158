import AnalysisKit
import ArgumentParser
import Glibc

struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Watch members, commit latency, tasks, breakers, sockets and the error budget.",
        discussion: """
            Queries each node (--url or AMAS_NODES) directly, so it works without a quorum; after five minutes without \
            one, only the operator key (http.api_key_file) is accepted. Rates and latencies cover the last interval. \
            Press Ctrl-C to quit. If the output is not a terminal, it prints once.
            """)
    @Option(help: .duration("Refresh interval.")) var interval = TimeSpan(seconds: 2)
    @Flag(help: "Print once and exit.") var once = false
    @OptionGroup var options: ClientOptions

    func validate() throws {
        guard (1...3600).contains(interval.seconds) else { throw ValidationError("--interval must be from 1 to 3600 seconds") }
        guard options.output == .table else {
            throw ValidationError("top has no JSON output; use /metrics or amas cluster status -o json")
        }
    }

    func run() async throws {
        let nodes = try options.nodes()
        let isLive = !once && isatty(STDOUT_FILENO) == 1
        for path in ["/metrics", "/api/v1/cluster"] { _ = try await nodes.get(path).answers() }
        var before = await Self.read(nodes)
        if isLive { Self.draw(ClusterOverview(now: before, before: [])) }
        while true {
            try await Task.sleep(for: .seconds(interval.seconds))
            let overview = ClusterOverview(now: await Self.read(nodes), before: before)
            guard isLive else { return Terminal.output(overview.text) }
            Self.draw(overview)
            before = overview.now
        }
    }

    private static func draw(_ overview: ClusterOverview) {
        let clearScreen = "\u{1B}[H\u{1B}[J"
        Terminal.write(clearScreen + Terminal.printable(overview.text) + "\n", to: STDOUT_FILENO)
    }

    private static func read(_ nodes: NodeClients) async -> [ClusterOverview.Reading] {
        let time = ContinuousClock.now
        async let clusters = nodes.get("/api/v1/cluster")
        async let scrapes = nodes.get("/metrics")
        var seen: Set<String?> = []
        return await zip(clusters, scrapes).compactMap { cluster, scrape in
            try? ClusterOverview.Reading(
                cluster: cluster.result.get().body, metrics: Scrape(scrape.result.get().bytes), time: time)
        }.filter { seen.insert($0.node).inserted }
    }
}
