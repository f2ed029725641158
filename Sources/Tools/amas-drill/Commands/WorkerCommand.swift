import ArgumentParser

/// What `SandboxVenue` runs inside a sandbox.
struct WorkerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "worker", shouldDisplay: false)

    @Argument var file: String
    @Option var seed: UInt64
    @Option var report: String
    @Option var data: String
    @Option var amas: String
    @Option var providerSim: String?

    func run() async throws {
        var drill = try Drill.load(file)
        drill.seed = seed
        let cluster = try await Sandbox.startCluster(
            for: drill, in: data, project: Project.find(), amas: amas, providerSim: providerSim)
        try await DrillRunner(drill: drill, cluster: cluster, folder: DrillFolder(path: report)).run()
    }
}
