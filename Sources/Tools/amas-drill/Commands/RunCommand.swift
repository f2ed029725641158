import ArgumentParser
import Foundation

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Runs a drill or suite, and reports on it.",
        discussion: """
            Each drill runs on a new cluster in separate namespaces, which requires root. Ctrl-C rolls back.
            Exit codes: 0 passed, 1 failed or refused, 64 usage, 130 interrupted.
            """)

    @Argument(help: "A file, or a name from `amas-drill list`.")
    var drill: String

    @Option(help: "Overrides the seed of each drill.")
    var seed: UInt64?

    @Option(help: ArgumentHelp("The amas binary to test. (default: the release build, else debug)", valueName: "file"))
    var amas: String?

    @Option(help: ArgumentHelp("The provider-sim binary. (default: as for --amas)", valueName: "file"))
    var providerSim: String?

    @Option(help: ArgumentHelp("Test the running ./cluster/up cluster in this directory.", valueName: "directory"))
    var cluster: String?

    @Option(help: ArgumentHelp("With --cluster: the cluster id, as confirmation.", valueName: "id"))
    var confirm: String?

    @Option(help: ArgumentHelp("With --cluster: maximum nodes affected at once. (default: a minority)", valueName: "n"))
    var maxNodes: Int?

    @Option(help: ArgumentHelp("Serve amas_drill_* metrics on this loopback port.", valueName: "port"))
    var metricsPort: Int?

    @OptionGroup var options: ArchiveOptions

    func validate() throws {
        if cluster == nil, confirm != nil || maxNodes != nil {
            throw ValidationError("--confirm and --max-nodes need --cluster.")
        }
        if cluster != nil, amas != nil || providerSim != nil {
            throw ValidationError("--amas and --provider-sim cannot be used with --cluster.")
        }
        if let metricsPort, !(1...65_535).contains(metricsPort) {
            throw ValidationError("--metrics-port must be from 1 to 65535.")
        }
    }

    func run() async throws {
        let project = try Project.find()
        let suite = try project.suite(drill)
        let empty = RunReport(suite: suite.name, checks: suite.checks, faultRates: try project.faultRates())
        let venue = try await venue(for: suite, in: project)
        let metrics = DrillMetrics(drills: suite.drills.map(\.name))
        if let metricsPort { try await metrics.serve(port: metricsPort) }
        let archive = try options.archive()
        let folder = archive.folder(forRunOf: suite.name, at: Date())
        allowManyConnections()

        try await cancellingOnSignals {
            var report = empty
            for var drill in suite.drills where !Task.isCancelled {
                drill.seed = seed ?? drill.seed
                report.drills.append(try await Self.run(drill, at: venue, in: folder, metrics: metrics))
                try ReportArchive.write(report, to: folder)
                // Somebody's cluster that has failed one drill is not given the next.
                if cluster != nil, report.drills.last?.verdict == .failed { break }
            }
            let earlier = archive.run(before: folder).flatMap { try? ReportArchive.read($0) }
            print((report.summary + (earlier.map { Comparison(old: $0, new: report).blocks } ?? [])).text)
            print("\nFull report: \(folder)/report.html")
            let counts = Verdict.allCases.map { verdict in "\(report.drills.count { $0.verdict == verdict }) \(verdict)"
            }
            print("drills: " + counts.joined(separator: ", "))
            if Task.isCancelled { throw ExitCode(128 + SIGINT) }
            if report.failures > 0 { throw ExitCode.failure }
        }
    }

    private func venue(for suite: Suite, in project: Project) async throws -> any Venue {
        guard let cluster else {
            return try await SandboxVenue(for: suite, project: project, amas: amas, providerSim: providerSim)
        }
        return try await NamedVenue(
            for: suite, project: project, folder: cluster, confirmation: confirm, maxNodes: maxNodes)
    }

    /// A drill that leaves no report gets one that says why.
    private static func run(
        _ drill: Drill, at venue: any Venue, in run: String, metrics: DrillMetrics
    ) async throws -> DrillReport {
        showProgress("▸ \(drill.name): \(drill.hypothesis)")
        let (folder, journal) = (try DrillFolder(path: "\(run)/\(drill.name)"), Journal())
        let report = await journal.attempt {
            try await metrics.observe(drill.name, in: folder) { try await venue.run(drill, into: folder) }
            return try folder.report()
        }
        return report ?? DrillReport(drill, evidence: Evidence(journal: journal.entries))
    }

    /// Each request in flight has a connection. Sandboxes inherit the limit.
    private func allowManyConnections() {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }
}
