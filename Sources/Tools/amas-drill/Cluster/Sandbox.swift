import Programs

/// What a drill needs beyond signals and the API. Only a cluster that it starts itself has any of it.
enum Facility: String, Sendable {
    /// A network, a database and data that nobody else uses.
    case sandbox
    /// A file system for each node.
    case disks
    /// A wall clock for each node.
    case clocks
    /// `provider-sim` in place of AI providers.
    case providers
    /// A receiver of the nodes' spans.
    case collector
}

/// The cluster of one drill, inside the namespaces of `chaos/lib/sandbox`. Nobody stops it: it ends with them.
enum Sandbox {
    /// The first three bytes of every address.
    static let subnet = "10.77.0"
    /// Where PostgreSQL and the providers are.
    static let router = subnet + ".254"

    /// Returns when every node is ready.
    /// - Parameter providerSim: the program; nil for a drill without providers.
    /// - Throws: `Script.Failure`.
    static func startCluster(
        for drill: Drill, in folder: String, project: Project, amas: String, providerSim: String?
    ) async throws -> Cluster {
        var settings = drill.settings
        if let providerSim {
            try await SimulatedProviders.start(program: providerSim, seed: drill.seed)
            settings.merge(SimulatedProviders.settings) { own, _ in own }
        }
        if drill.facilities.contains(.collector) { settings["AMAS_TRACES_COLLECTOR"] = "http://\(router):4318" }
        try await Script.run(
            [project.root + "/chaos/lib/up", folder, amas, "\(drill.nodes)", subnet] + drill.facilities.map(\.rawValue),
            environment: settings, timeout: Limits.script)
        return try Cluster(folder: folder, project: project, settings: settings)
    }
}
